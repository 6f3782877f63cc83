#include "server/schemas/proto_options.h"

#include <bit>
#include <map>

#include <fmt/format.h>

#include "server/schemas/proto_lexer.h"
#include "server/schemas/proto_schema.h"

namespace muir::server {

namespace {

const ProtoType& options_type(const ProtoType& owner, bool is_of_field) {
  constexpr std::string_view kRoles[] = {"File", "Message", "Enum", "Oneof", "Service", "Method"};
  const std::string_view of_field = owner.role == ProtoType::Role::enumeration ? "EnumValue" : "Field";
  return *built_in_proto_types().find(
      fmt::format("google.protobuf.{}Options", is_of_field ? of_field : kRoles[static_cast<int>(owner.role)]));
}

std::string constant_text(const ProtoField& member, const ProtoValue& value) {
  using enum ProtoField::Kind;
  if (member.kind == string || member.kind == bytes) return proto_literal(value.bytes);
  if (member.kind == float64) return fmt::to_string(std::bit_cast<double>(value.bits));
  if (member.kind == float32) return fmt::to_string(std::bit_cast<float>(static_cast<std::uint32_t>(value.bits)));
  if (member.kind != enumeration) return proto_integer_text(member.kind, value.bits);
  const auto symbol = member.type->by_number.find(static_cast<std::int32_t>(value.bits));
  return symbol == member.type->by_number.end() ? proto_integer_text(int32, value.bits) : symbol->second->name;
}

class OptionDecoder {
 public:
  explicit OptionDecoder(const ProtoTypes& types) : types_(types) {}

  void decode(ProtoOptions& options, const ProtoType& owner, bool is_of_field) {
    if (options.encoded.empty()) return;
    budget_ = StepBudget::for_payload(options.encoded.size());
    const std::string encoded = std::exchange(options.encoded, {});
    for (ProtoOption& one : fields_of(options_type(owner, is_of_field), encoded, {})) {
      if (one.name.starts_with('[')) one.name = '(' + one.name.substr(1, one.name.size() - 2) + ')';
      if (one.name != "map_entry") options.list.push_back(std::move(one));
    }
  }

 private:
  std::vector<ProtoOption> fields_of(const ProtoType& type, std::string_view rest, const FieldPath& path) {
    std::vector<ProtoOption> found;
    const auto add = [&](const std::string& name, std::string text) {
      budget_.spend(name.size() + text.size());
      found.push_back({name, std::move(text)});
    };
    std::multimap<std::int64_t, ProtoValue> values;
    while (!rest.empty()) {
      const ProtoValue value = take_proto_value(rest);
      values.emplace(value.number, value);
    }
    for (auto next = values.begin(); next != values.end();) {
      auto [number, value] = *next++;
      const ProtoField* const member = types_.find_field(type, value.number);
      if (member == nullptr || member->kind == ProtoField::Kind::unknown) continue;
      std::string merged;  // The parts of a message that is not repeated.
      while (member->is_message() && !member->is_repeated() && next != values.end() && next->first == number) {
        if (merged.empty()) merged = value.bytes;
        value.bytes = merged.append(next++->second.bytes);
      }
      if (member->key == "features" && path.parent == nullptr) {
        for (const ProtoOption& one : fields_of(*member->type, value.bytes, path / ""))
          if (is_identifier(one.name)) add("features." + one.name, one.text);
      } else if (member->is_message()) {
        std::string text = "{";
        for (const ProtoOption& one : fields_of(*member->type, value.bytes, path / ""))
          text += fmt::format(" {}: {}", one.name, one.text);
        add(member->key, text + " }");
      } else if (value.wire_type == member->wire_type()) {
        add(member->key, constant_text(*member, value));
      } else if (value.wire_type == WireType::length_delimited) {
        while (!value.bytes.empty())
          add(member->key, constant_text(*member, {.bits = take_number(member->wire_type(), value.bytes)}));
      }
    }
    return found;
  }

  const ProtoTypes& types_;
  StepBudget budget_;
};

class OptionEncoder {
 public:
  OptionEncoder(std::string_view text, std::string_view scope, const ProtoTypes& types)
      : in_(text), scope_(scope), types_(types) {}

  // Reads NAME.NAME = VALUE, or NAME: VALUE in braces.
  std::string read_field(const ProtoType& type, const FieldPath& path) {
    const bool is_extension = in_.accept("(") || in_.accept("[");
    const std::string name = is_extension ? in_.dotted_name() : in_.identifier();
    if (is_extension && !in_.accept(")")) in_.expect("]");
    const auto own = type.by_name.find(name);
    const ProtoField* const member = is_extension                ? types_.find_extension(type, name, scope_)
                                     : own == type.by_name.end() ? nullptr
                                                                 : own->second;
    if (member == nullptr) reject_schema("{} is unknown", name);
    std::string out;
    if (member->is_message() && in_.accept(".")) {
      add_proto_message(out, *member, read_field(*member->type, path / name));
      return out;
    }
    if (!in_.accept("=")) in_.accept(":");
    if (!in_.accept("[")) return read_value(*member, path / name);
    for (; !in_.accept("]"); in_.accept(",")) out += read_value(*member, path / name);
    return out;
  }

  std::string read_value(const ProtoField& member, const FieldPath& path) {
    std::string out;
    if (member.is_message()) {
      const std::string_view end = in_.accept("<") ? ">" : "}";
      if (end == "}") in_.expect("{");
      std::string content;
      while (!in_.accept(end)) {
        content += read_field(*member.type, path);
        if (!in_.accept(",")) in_.accept(";");
      }
      add_proto_message(out, member, content);
    } else if (member.wire_type() == WireType::length_delimited) {
      add_proto_field(out, member.number, in_.string());
    } else {
      add_proto_scalar(out, member, boost::json::value(in_.word()), path);
    }
    return out;
  }

 private:
  ProtoLexer in_;
  const std::string_view scope_;
  const ProtoTypes& types_;
};

}  // namespace

void decode_proto_options(ProtoType& owner, const ProtoTypes& types) {
  OptionDecoder decoder(types);
  decoder.decode(owner.options, owner, false);
  for (auto* const members : {&owner.fields, &owner.extensions})
    for (ProtoField& member : *members) decoder.decode(member.options, owner, true);
}

std::string encode_proto_option(const ProtoOption& option, const ProtoType& owner, bool is_of_field,
                                const ProtoTypes& types) {
  if (is_of_field && owner.role != ProtoType::Role::enumeration &&
      (option.name == "default" || option.name == "json_name"))
    return "";
  return OptionEncoder(option.name + '=' + option.text, owner.name, types)
      .read_field(options_type(owner, is_of_field), {});
}

std::vector<ProtoOption> normalized_proto_options(const std::vector<ProtoOption>& options, const ProtoType& owner,
                                                  bool is_of_field, const ProtoTypes& types) {
  try {
    ProtoOptions normal;
    for (const ProtoOption& one : options) {
      if (one.name.starts_with('('))
        normal.encoded += encode_proto_option(one, owner, is_of_field, types);
      else
        normal.list.push_back(one);
    }
    OptionDecoder(types).decode(normal, owner, is_of_field);
    return std::move(normal.list);
  } catch (const SchemaError&) {
    return options;  // The schema does not define one of them.
  }
}

void check_proto_constant(const ProtoField& member, std::string_view text, const ProtoTypes& types) {
  OptionEncoder(text, "", types).read_value(member, {});
}

}  // namespace muir::server
