#include <algorithm>

#include <protozero/varint.hpp>

#include "server/schemas/json_text.h"
#include "server/schemas/logical_values.h"
#include "server/schemas/proto_lexer.h"
#include "server/schemas/proto_schema.h"
#include "wire/codec/base64.h"
#include "wire/codec/json_members.h"

namespace muir::server {

namespace {

std::optional<std::uint64_t> proto_bits_of(const ProtoField& member, const boost::json::value& value) {
  using enum ProtoField::Kind;
  const ProtoField::Kind kind = member.kind;
  if (kind == boolean) {
    if (value.is_bool()) return value.get_bool() ? 1 : 0;
    return value == "true" || value == "false" ? std::optional<std::uint64_t>(value == "true") : std::nullopt;
  }
  if (kind == enumeration && value.is_null()) return 0;
  if (kind == enumeration && value.is_string()) {
    const auto symbol = member.type->by_name.find(value.get_string());
    return symbol == member.type->by_name.end() ? std::nullopt : std::optional<std::uint64_t>(symbol->second->number);
  }
  if (kind == uint64 || kind == fixed64) return json_integer(value, 0, UINT64_MAX);
  if (kind == uint32 || kind == fixed32) return json_integer(value, 0, UINT32_MAX);
  const auto bits = kind == int64 || kind == sint64 || kind == sfixed64 ? json_integer(value, INT64_MIN, INT64_MAX)
                                                                        : json_integer(value, INT32_MIN, INT32_MAX);
  return bits && (kind == sint32 || kind == sint64) ? protozero::encode_zigzag64(static_cast<std::int64_t>(*bits))
                                                    : bits;
}

// Writes fields in the order of their numbers and omits the zero values of proto3, as Protobuf's libraries do: a key
// has to have the same bytes.
class ProtoEncoder {
 public:
  using Json = boost::json::value;

  ProtoEncoder(const ProtoTypes& types, std::size_t json_bytes)
      : types_(types), budget_(StepBudget::for_payload(json_bytes)) {}

  std::string write(const ProtoType& type, const Json& value, const FieldPath& path) {
    if (auto special = has_special_json(type) ? write_special(type, value, path) : std::nullopt)
      return std::move(*special);
    if (!value.is_object()) path.reject("the value does not fit the type {}", type.name);
    std::map<std::int32_t, std::string> parts;
    std::set<int> oneofs;
    for (const auto& one : value.get_object()) {
      if (one.key() == "@type") continue;
      const FieldPath inner = path / one.key();
      const ProtoField& member = field_of(type, inner);
      if (one.value().is_null() && (member.type == nullptr || member.type->name != "google.protobuf.Value")) continue;
      if (member.oneof >= 0 && !oneofs.insert(member.oneof).second) inner.reject("another field of its oneof is set");
      parts[member.number] = write_field(type, member, one.value(), inner);
    }
    std::string out;
    for (const auto& [number, part] : parts) out += part;
    return out;
  }

 private:
  const ProtoField& field_of(const ProtoType& type, const FieldPath& path) {
    const std::string_view name = path.name;
    if (const auto found = type.by_name.find(name); found != type.by_name.end()) return *found->second;
    if (const auto* found =
            name.starts_with('[') ? types_.find_extension(type, name.substr(1, name.size() - 2), "") : nullptr)
      return *found;
    budget_.spend(type.fields.size());
    const std::string literal = proto_literal(name);
    for (const ProtoField& member : type.fields)
      if (camel_case(member.name) == name || member.options.find("json_name") == literal) return member;
    path.reject("{} has no such field", type.name);
  }

  std::string write_value(const ProtoField& member, const Json& value, const FieldPath& path) {
    std::string out;
    if (member.is_message())
      add_proto_message(out, member, write(*member.type, value, path / ""));
    else
      add_proto_scalar(out, member, value, path);
    return out;
  }

  std::string write_field(const ProtoType& owner, const ProtoField& member, const Json& value, const FieldPath& path) {
    std::string out, tag;
    add_tag(tag, member.number, member.wire_type());
    if (!member.is_repeated()) {
      out = write_value(member, value, path);
      return member.has_presence || out.find_first_not_of('\0', tag.size()) != std::string::npos ? out : "";
    }
    if (member.is_map() ? !value.is_object() : !value.is_array())
      path.reject("the value must be an {}", member.is_map() ? "object" : "array");
    if (member.is_map()) {
      for (const auto& one : value.get_object())
        add_proto_field(out, member.number,
                        write_value(member.type->fields[0], Json(one.key()), path) +
                            write_value(member.type->fields[1], one.value(), path / one.key()));
      return out;
    }
    const std::string_view option = member.options.find("packed");
    const bool is_packed = !member.is_message() && member.wire_type() != WireType::length_delimited &&
                           (option.empty() ? owner.file->syntax != "proto2" : option == "true");
    for (const Json& one : value.get_array()) out.append(write_value(member, one, path), is_packed ? tag.size() : 0);
    if (is_packed && !out.empty()) add_proto_field(out, member.number, std::exchange(out, {}));
    return out;
  }

  static std::optional<std::string> write_from_text(std::string_view type, std::string_view text) {
    std::string out;
    if (type == "Decimal") {
      const std::string bytes = decimal_from_text(text, decimal_places(text));
      add_proto_field(out, 1, bytes);
      if (decimal_places(text) > 0) add_proto_field(out, 3, decimal_places(text));
      return bytes.empty() ? std::nullopt : std::optional(out);
    }
    if (type == "FieldMask") {
      for (std::size_t size = 0; !text.empty(); text.remove_prefix(std::min(size + 1, text.size()))) {
        size = std::min(text.find(','), text.size());
        add_proto_field(out, 1, text.substr(0, size));
      }
      return out;
    }
    const auto time = type == "Duration" ? duration_from_text(text) : time_from_text(text);
    if (time && time->seconds != 0) add_proto_field(out, 1, time->seconds);
    if (time && time->nanoseconds != 0) add_proto_field(out, 2, time->nanoseconds);
    return time ? std::optional(out) : std::nullopt;
  }

  std::optional<std::string> write_special(const ProtoType& type, const Json& value, const FieldPath& path) {
    if (type.short_name == "Any") {
      const std::string_view url = json_members::text(value, "@type");
      if (url.empty()) return std::nullopt;
      const ProtoType* const inner = types_.find(url.substr(url.rfind('/') + 1));
      if (inner == nullptr || inner->role != ProtoType::Role::message)
        path.reject("the schema has no message for {}", url);
      const Json* const content = has_special_json(*inner) ? json_members::find(value, "value") : &value;
      std::string out;
      add_proto_field(out, 1, url);
      if (content != nullptr) add_proto_field(out, 2, write(*inner, *content, path / ""));
      return out;
    }
    if (type.short_name != "Struct" && !type.short_name.ends_with("Value"))
      return value.is_string() ? write_from_text(type.short_name, value.get_string()) : std::nullopt;
    constexpr int kFieldsOfValue[] = {1, 4, 2, 2, 2, 3, 6, 5};  // In the order of boost::json::kind.
    const auto member =
        type.by_number.find(type.short_name == "Value" ? kFieldsOfValue[static_cast<int>(value.kind())] : 1);
    return member == type.by_number.end() ? std::nullopt
                                          : std::optional(write_field(type, *member->second, value, path));
  }

  const ProtoTypes& types_;
  StepBudget budget_;
};

}  // namespace

void add_proto_message(std::string& out, const ProtoField& member, std::string_view content) {
  if (!member.is_delimited) return add_proto_field(out, member.number, content);
  add_tag(out, member.number, WireType::group_start);
  add_tag(out.append(content), member.number, WireType::group_end);
}

void add_proto_scalar(std::string& out, const ProtoField& member, const boost::json::value& value,
                      const FieldPath& path) {
  using Kind = ProtoField::Kind;
  const WireType type = member.wire_type();
  if (type == WireType::length_delimited) {
    if (!value.is_string()) path.reject("the value must be a string");
    if (member.kind == Kind::string) return add_proto_field(out, member.number, std::string_view(value.get_string()));
    const auto bytes = wire::from_base64(value.get_string());
    if (!bytes) path.reject("the value must be base64");
    return add_proto_field(out, member.number, as_text(*bytes));
  }
  add_tag(out, member.number, type);
  if (member.kind == Kind::float32 || member.kind == Kind::float64) {
    if (const auto number = json_number(value); number && add_real(out, *number, member.kind == Kind::float64)) return;
  } else if (const auto bits = proto_bits_of(member, value)) {
    return type == WireType::varint ? add_varint(out, *bits)
                                    : add_little_endian(out, *bits, type == WireType::fixed32 ? 4 : 8);
  }
  path.reject("the value does not fit the type {}", member.type_name);
}

std::string ProtoSchema::encode(std::string_view json, std::string_view message) const {
  const ProtoType* const type =
      message.empty() && !file_->messages.empty() ? file_->messages.front() : types_.find(message, file_->name);
  if (type == nullptr || type->file != file_ || type->role != ProtoType::Role::message)
    reject_schema("the schema has no message {}", message);
  std::vector<std::int64_t> numbers;  // The count and the indexes, backwards.
  for (const ProtoType* at = type; at != file_ && type != file_->messages.front(); at = at->parent)
    numbers.push_back(std::ranges::find(at->parent->messages, at) - at->parent->messages.begin());
  numbers.push_back(std::ssize(numbers));
  std::string out;
  for (auto at = numbers.rbegin(); at != numbers.rend(); ++at) add_varint(out, protozero::encode_zigzag64(*at));
  return out + ProtoEncoder(types_, json.size()).write(*type, read_json_text(json), {});
}

}  // namespace muir::server
