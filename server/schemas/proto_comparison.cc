#include "server/schemas/comparison.h"
#include "server/schemas/proto_schema.h"

namespace muir::server {

namespace {

// Types of one group have the same encoding.
ProtoField::Kind encoding_group(ProtoField::Kind kind) {
  using enum ProtoField::Kind;
  if (kind == int64 || kind == uint32 || kind == uint64 || kind == boolean || kind == enumeration) return int32;
  return kind == sint64     ? sint32
         : kind == bytes    ? string
         : kind == sfixed32 ? fixed32
         : kind == sfixed64 ? fixed64
                            : kind;
}

// An imported message may move to another package.
std::string_view local_name_of(const ProtoField& member) {
  if (member.is_map()) return "";
  const std::string& package = member.type->file->name;
  return std::string_view(member.type->name).substr(package.empty() ? 0 : package.size() + 1);
}

// Messages are matched by name, and fields by number.
class ProtoComparison {
 public:
  ProtoComparison(const ProtoTypes& readers, Comparison& out) : readers_(readers), out_(out) {}

  void compare_files(const ProtoType& reader, const ProtoType& writer) {
    if (reader.name != writer.name)
      reject_schema("the package changes between \"{}\" and \"{}\"", writer.name, reader.name);
    add_messages_of(writer);
    while (!waiting_.empty()) {
      const auto [one, other] = waiting_.back();
      waiting_.pop_back();
      compare_messages(*one, *other);
    }
  }

 private:
  using Pair = std::pair<const ProtoType*, const ProtoType*>;

  void add(Pair pair) {
    if (pair.first != pair.second && seen_.insert(pair).second) waiting_.push_back(pair);
  }

  void add_messages_of(const ProtoType& parent) {
    for (const ProtoType* const writer : parent.messages) {
      if (writer->is_map_entry) continue;
      const ProtoType* const reader = readers_.find(writer->name);
      if (reader == nullptr || reader->role != ProtoType::Role::message) {
        out_.fail({.name = writer->name}, "the message is missing in the {} schema", out_.reader);
      } else {
        add({reader, writer});
        add_messages_of(*writer);
      }
    }
  }

  void compare_messages(const ProtoType& reader, const ProtoType& writer) {
    out_.budget.spend(1 + reader.fields.size() + writer.fields.size());
    const FieldPath path{.name = reader.name};
    std::map<int, const ProtoField*> first_written;  // By the reader's oneof.
    std::set<int> kept_oneofs;                       // The writer's.
    for (const ProtoField& member : reader.fields) {
      const auto found = writer.by_number.find(member.number);
      const ProtoField* const written = found == writer.by_number.end() ? nullptr : found->second;
      if (member.is_required && (written == nullptr || !written->is_required))
        out_.fail(path / member.name, "only the {} schema requires the field", out_.reader);
      if (written == nullptr) continue;
      compare_fields(member, *written, path / member.name);
      if (member.oneof < 0) continue;
      kept_oneofs.insert(written->oneof);
      const ProtoField* const first = first_written.emplace(member.oneof, written).first->second;
      if (first != written && (written->oneof < 0 || first->oneof != written->oneof))
        out_.fail(path / member.name, "the {} schema puts it into a oneof with {}, but a record may have both",
                  out_.reader, first->name);
    }
    for (const ProtoField& written : writer.fields) {
      if (reader.by_number.contains(written.number)) continue;
      if (written.is_required)
        out_.fail(path / written.name, "the required field is missing in the {} schema", out_.reader);
      if (written.oneof >= 0 && kept_oneofs.contains(written.oneof))
        out_.fail(path / written.name, "the field of a oneof is missing in the {} schema", out_.reader);
    }
  }

  void compare_fields(const ProtoField& reader, const ProtoField& writer, const FieldPath& path) {
    const auto shown = [](const ProtoField& one) {
      return one.is_map() ? "map" : one.type != nullptr ? one.type->name : one.type_name;
    };
    if (encoding_group(reader.kind) != encoding_group(writer.kind) || reader.wire_type() != writer.wire_type() ||
        (reader.is_message() && local_name_of(reader) != local_name_of(writer))) {
      out_.fail(path, "the {} type {} cannot read the {} type {}", out_.reader, shown(reader), out_.writer,
                shown(writer));
    } else if (reader.is_message()) {
      add({reader.type, writer.type});
    } else if (reader.wire_type() != WireType::length_delimited && reader.label != writer.label &&
               writer.label != ProtoField::Label::none &&
               (reader.label != ProtoField::Label::none || writer.is_repeated())) {
      out_.fail(path, "the label of a number changes");
    }
  }

  const ProtoTypes& readers_;
  Comparison& out_;
  std::set<Pair> seen_;
  std::vector<Pair> waiting_;
};

}  // namespace

void ProtoSchema::compare(const PayloadSchema& writer, Comparison& comparison) const {
  ProtoComparison(types_, comparison).compare_files(*file_, *static_cast<const ProtoSchema&>(writer).file_);
}

}  // namespace muir::server
