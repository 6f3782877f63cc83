#include <bit>

#include <protozero/varint.hpp>

#include "server/schemas/json_output.h"
#include "server/schemas/logical_values.h"
#include "server/schemas/proto_schema.h"

namespace muir::server {

namespace {

class ProtoPayload {
 public:
  ProtoPayload(const ProtoTypes& types, JsonOutput& out) : types_(types), out_(out) {}

  void add_message(const ProtoType& type, ProtoValues parts, int depth) {
    if (!out_.allows_depth(depth)) return;
    const ProtoWire in = split(parts);
    if (has_special_json(type) && add_special(type, in, depth)) return;
    out_.add_raw("{");
    add_fields(type, in, depth);
    out_.add_raw("}");
  }

 private:
  using Kind = ProtoField::Kind;

  ProtoWire split(ProtoValues parts) {
    constexpr std::size_t kBytesPerValue = 8;  // Limits the memory for the values of nested messages.
    ProtoWire in(parts);
    out_.charge(in.all().size() * kBytesPerValue);
    return in;
  }

  void add_fields(const ProtoType& type, const ProtoWire& in, int depth) {
    out_.charge(type.fields.size());
    for (const auto& [number, member] : type.by_number) {
      const ProtoValues values = in.all(static_cast<std::uint32_t>(number));
      if (values.empty() && member->has_presence && !member->is_repeated()) continue;
      out_.add_key(member->name);
      add_field(*member, values, depth);
    }
    for (ProtoValues rest = in.all(); !rest.empty();) {
      const ProtoValues values = in.all(rest.front().number);
      rest = rest.subspan(values.size());
      if (type.by_number.contains(values.front().number)) continue;
      const ProtoField* const extension = types_.find_field(type, values.front().number);
      const ProtoField unknown{.label = values.size() > 1 ? ProtoField::Label::repeated : ProtoField::Label::none};
      out_.add_key(extension != nullptr ? extension->key : std::to_string(values.front().number));
      add_field(extension != nullptr ? *extension : unknown, values, depth);
    }
  }

  bool add_special(const ProtoType& type, const ProtoWire& in, int depth) {
    const SecondsAndNanos time{static_cast<std::int64_t>(in.last(1).bits), static_cast<std::int32_t>(in.last(2).bits)};
    if (type.short_name == "Timestamp") return out_.add_unless_empty(time_to_text(time), "Z");
    if (type.short_name == "Duration") return out_.add_unless_empty(duration_to_text(time));
    if (type.short_name == "Decimal")
      return out_.add_unless_empty(decimal_to_text(in.last(1).bytes, static_cast<std::int32_t>(in.last(3).bits)));
    if (type.short_name == "Any") return add_any(in.last(1).bytes, in.last(2), depth + 1);
    if (type.short_name == "FieldMask") {
      std::string paths;
      for (const ProtoValue& path : in.all(1)) paths.append(paths.empty() ? "" : ",").append(path.bytes);
      out_.add_string(paths);
      return true;
    }
    // The others are shown as their only field.
    const std::uint32_t number = in.all().empty() ? 1 : in.all().front().number;
    const auto member = type.by_number.find(number);
    if (member != type.by_number.end()) add_field(*member->second, in.all(number), depth);
    return member != type.by_number.end();
  }

  bool add_any(std::string_view url, const ProtoValue& content, int depth) {
    const ProtoType* const type = types_.find(url.substr(url.rfind('/') + 1));
    if (type == nullptr || type->role != ProtoType::Role::message) return false;
    out_.add_raw(R"({"@type":)");
    out_.add_string(url);
    if (has_special_json(*type)) {
      out_.add_key("value");
      add_message(*type, {&content, 1}, depth);
    } else {
      add_fields(*type, split({&content, 1}), depth);
    }
    out_.add_raw("}");
    return true;
  }

  void add_field(const ProtoField& member, ProtoValues values, int depth) {
    if (!member.is_repeated()) return add_single(member, values, depth);
    const bool is_map = member.is_map();
    const WireType expected = member.wire_type();
    out_.add_raw(is_map ? "{" : "[");
    for (const ProtoValue& value : values) {
      if (!out_.ok()) return;
      if (is_map) {
        add_map_entry(*member.type, split({&value, 1}), depth);
      } else if (value.wire_type == WireType::length_delimited && value.wire_type != expected && !member.is_message()) {
        for (std::string_view rest = value.bytes; !rest.empty() && out_.ok();) {
          out_.add_separator();
          add_scalar(member, {.bits = take_number(expected, rest)});
        }
      } else {
        out_.add_separator();
        add_single(member, {&value, 1}, depth);
      }
    }
    out_.add_raw(is_map ? "}" : "]");
  }

  void add_map_entry(const ProtoType& entry, const ProtoWire& in, int depth) {
    const Kind kind = entry.fields[0].kind;
    out_.add_key(kind == Kind::string ? std::string(in.last(1).bytes) : proto_integer_text(kind, in.last(1).bits));
    add_single(entry.fields[1], in.all(2), depth);
  }

  void add_single(const ProtoField& member, ProtoValues values, int depth) {
    if (!out_.ok()) return;
    if (!values.empty() && member.kind != Kind::unknown && values.back().wire_type != member.wire_type())
      return out_.fail("the field " + member.name.substr(0, kSchemaNameBytesMax) + " has another type in the record");
    if (member.is_message()) return add_message(*member.type, values, depth + 1);
    add_scalar(member, values.empty() ? ProtoValue() : values.back());
  }

  void add_scalar(const ProtoField& member, const ProtoValue& value) {
    switch (member.kind) {
      case Kind::float64:
        return out_.add_real(std::bit_cast<double>(value.bits));
      case Kind::float32:
        return out_.add_real(std::bit_cast<float>(static_cast<std::uint32_t>(value.bits)));
      case Kind::string:
        return out_.add_string(value.bytes);
      case Kind::enumeration:
        return add_symbol(*member.type, static_cast<std::int32_t>(value.bits));
      case Kind::int64:
      case Kind::uint64:
      case Kind::sint64:
      case Kind::fixed64:
      case Kind::sfixed64:
        return out_.add_string(proto_integer_text(member.kind, value.bits));
      default:
        if (member.kind == Kind::bytes || value.wire_type == WireType::length_delimited)
          return out_.add_base64(value.bytes);
        return out_.add_raw(proto_integer_text(member.kind, value.bits));
    }
  }

  void add_symbol(const ProtoType& type, std::int32_t number) {
    if (type.name == "google.protobuf.NullValue") return out_.add_raw("null");
    const auto symbol = type.by_number.find(number);
    if (symbol == type.by_number.end()) return out_.add_integer(number);
    out_.add_string(symbol->second->name);
  }

  const ProtoTypes& types_;
  JsonOutput& out_;
};

}  // namespace

std::string proto_integer_text(ProtoField::Kind kind, std::uint64_t bits) {
  using enum ProtoField::Kind;
  if (kind == boolean) return bits != 0 ? "true" : "false";
  if (kind == sint32 || kind == sint64) return std::to_string(protozero::decode_zigzag64(bits));
  if (kind == int64 || kind == sfixed64) return std::to_string(static_cast<std::int64_t>(bits));
  if (kind == int32 || kind == sfixed32) return std::to_string(static_cast<std::int32_t>(bits));
  return std::to_string(bits);
}

std::string ProtoSchema::decode(ByteView payload) const {
  const ProtoType& type = take_message(payload);
  const ProtoValue message{.bytes = as_text(payload)};
  JsonOutput out(payload.size());
  ProtoPayload(types_, out).add_message(type, {&message, 1}, 0);
  return out.take();
}

}  // namespace muir::server
