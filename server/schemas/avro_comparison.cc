#include <algorithm>

#include "server/schemas/avro_schema.h"
#include "server/schemas/comparison.h"
#include "wire/codec/json_members.h"

namespace muir::server {

namespace {

// The rules of "Schema Resolution" in Avro's specification.
class AvroComparison {
 public:
  explicit AvroComparison(Comparison& out) : out_(out) {}

  bool reads(const AvroType& reader, const AvroType& writer, const FieldPath& path) {
    out_.budget.spend(1 + reader.aliases.size());
    if (writer.kind == Kind::choice) {
      bool is_readable = true;
      for (const AvroType* const part : writer.parts) is_readable &= reads(reader, *part, path / "");
      return is_readable;
    }
    if (reader.kind == Kind::choice) return has_branch_for(reader, writer, path / "");
    if (reader.kind != writer.kind)
      return is_promotion(reader.kind, writer.kind) ||
             out_.fail(path, "the {} type {} cannot read the {} type {}", out_.reader, reader.label(), out_.writer,
                       writer.label());
    if (!reader.is_named())
      return reader.parts.empty() || reads(*reader.parts.front(), *writer.parts.front(), path / "*");
    if (!has_name_of(reader, writer))
      return out_.fail(path, "the {} type {} needs the name or the alias {}", out_.reader, reader.name, writer.name);
    if (reader.size != writer.size) return out_.fail(path, "the size of {} changes", reader.name);
    // A pair that is being compared counts as readable.  One that has failed in a trial is compared again for its
    // messages.
    const auto [known, is_new] = verdicts_.try_emplace({&reader, &writer}, true);
    if (!is_new && (known->second || out_.trials > 0 || !out_.problems.empty())) return known->second;
    out_.budget.spend(20);
    known->second = true;
    const bool is_readable = reads_symbols(reader, writer, path) && reads_fields(reader, writer, path);
    return known->second = is_readable && is_new;
  }

 private:
  using Kind = AvroType::Kind;

  static bool is_promotion(Kind reader, Kind writer) {
    if (reader == Kind::bytes || reader == Kind::string) return writer == Kind::bytes || writer == Kind::string;
    return writer >= Kind::int32 && writer < reader && reader <= Kind::float64;
  }

  static bool has_name_of(const AvroType& reader, const AvroType& writer) {
    return reader.short_name() == writer.short_name() || std::ranges::count(reader.aliases, writer.name) > 0;
  }

  bool has_branch_for(const AvroType& reader, const AvroType& writer, const FieldPath& path) {
    const AvroType* similar = nullptr;
    for (const AvroType* const part : reader.parts) {
      if (out_.succeeds([&] { return reads(*part, writer, path); })) return true;
      if (part->kind == writer.kind && has_name_of(*part, writer)) similar = part;
    }
    const std::size_t known = out_.problems.size();
    if (similar != nullptr && out_.trials == 0) reads(*similar, writer, path);
    return out_.problems.size() == known &&
           out_.fail(path, "the {} union has no branch that reads {}", out_.reader, writer.label());
  }

  bool reads_symbols(const AvroType& reader, const AvroType& writer, const FieldPath& path) {
    if (reader.indexes.contains(json_members::text(*reader.source, "default"))) return true;
    out_.budget.spend(writer.symbols.size());
    for (const std::string_view symbol : writer.symbols)
      if (!reader.indexes.contains(symbol))
        return out_.fail(path, "the {} enum {} needs the symbol {}, or a default", out_.reader, reader.name, symbol);
    return true;
  }

  bool reads_fields(const AvroType& reader, const AvroType& writer, const FieldPath& path) {
    bool is_readable = true;
    for (const AvroField& member : reader.fields) {
      std::multiset<std::size_t> written;
      const auto look_for = [&](std::string_view name) {
        out_.budget.spend();
        if (const auto found = writer.indexes.find(name); found != writer.indexes.end()) written.insert(found->second);
      };
      look_for(member.name);
      for (const auto& alias : json_members::list(*member.source, "aliases")) look_for(alias.get_string());
      if (written.size() == 1) {
        is_readable &= reads(*member.type, *writer.fields[*written.begin()].type, path / member.name);
      } else if (!written.empty()) {
        is_readable = out_.fail(path / member.name, "several of its names are in the {} schema", out_.writer);
      } else if (member.default_value == nullptr) {
        is_readable =
            out_.fail(path / member.name, "the field has no default in the {} schema, and is missing in the {} one",
                      out_.reader, out_.writer);
      }
    }
    return is_readable;
  }

  Comparison& out_;
  std::map<std::pair<const AvroType*, const AvroType*>, bool> verdicts_;
};

}  // namespace

void AvroSchema::compare(const PayloadSchema& writer, Comparison& comparison) const {
  if (!AvroComparison(comparison).reads(*root_, *static_cast<const AvroSchema&>(writer).root_, Comparison::kTop) &&
      comparison.problems.empty())
    reject_schema("a recursive type cannot be read");
}

}  // namespace muir::server
