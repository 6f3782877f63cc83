#include "server/client/schemas/proto_payload.h"

#include <bit>

#include <boost/endian/conversion.hpp>
#include <protozero/varint.hpp>

#include "server/client/schemas/json_output.h"
#include "server/client/schemas/proto_wire.h"
#include "wire/codec/reader.h"

namespace muir::server {
namespace {

using protozero::pbf_wire_type;

pbf_wire_type wire_type_of(ProtoField::Kind kind) {
  using enum ProtoField::Kind;
  if (kind == float64 || kind == fixed64 || kind == sfixed64) return pbf_wire_type::fixed64;
  if (kind == float32 || kind == fixed32 || kind == sfixed32) return pbf_wire_type::fixed32;
  const bool has_length = kind == string || kind == bytes || kind == message || kind == unknown;
  return has_length ? pbf_wire_type::length_delimited : pbf_wire_type::varint;
}

// Returns the text of an integer or a boolean.
std::string proto_integer_text(ProtoField::Kind kind, std::uint64_t bits) {
  using enum ProtoField::Kind;
  if (kind == boolean) return bits != 0 ? "true" : "false";
  if (kind == sint32 || kind == sint64) return std::to_string(protozero::decode_zigzag64(bits));
  if (kind == int64 || kind == sfixed64) return std::to_string(static_cast<std::int64_t>(bits));
  if (kind == int32 || kind == sfixed32) return std::to_string(static_cast<std::int32_t>(bits));
  return std::to_string(bits);
}

// Removes one element from a packed field.
std::uint64_t take_packed(pbf_wire_type type, std::string_view& rest) {
  if (type == pbf_wire_type::varint) {
    const char* at = rest.begin();
    const std::uint64_t bits = protozero::decode_varint(&at, rest.end());
    rest = {at, rest.end()};
    return bits;
  }
  const std::size_t size = type == pbf_wire_type::fixed32 ? 4 : 8;
  if (rest.size() < size) throw protozero::end_of_buffer_exception();
  const auto* const at = reinterpret_cast<const unsigned char*>(rest.data());
  rest.remove_prefix(size);
  return size == 4 ? boost::endian::load_little_u32(at) : boost::endian::load_little_u64(at);
}

// Most serializers count the entry types of maps among the nested messages.  An index that selects one did not.
const ProtoType* nested_message(const ProtoType& parent, std::size_t index) {
  if (index < parent.messages.size() && !parent.messages[index]->is_map_entry) return parent.messages[index];
  for (const ProtoType* message : parent.messages)
    if (!message->is_map_entry && index-- == 0) return message;
  return nullptr;
}

const ProtoType* read_message_indexes(const ProtoType& file, wire::Reader& in) {
  std::int32_t count = in.read_varint();
  const ProtoType* type = count == 0 ? nested_message(file, 0) : &file;
  for (; count > 0 && type != nullptr; --count)
    type = nested_message(*type, static_cast<std::size_t>(in.read_varint()));
  return in.ok() && count == 0 ? type : nullptr;
}

class ProtoPayload {
 public:
  explicit ProtoPayload(JsonOutput& out) : out_(out) {}

  void add_message(const ProtoType& type, ProtoValues parts, int depth) {
    if (!out_.allows_depth(depth)) return;
    const ProtoWire in = split(parts);
    out_.charge(type.fields.size());
    if (add_well_known(type, in, depth)) return;
    out_.add_raw("{");
    for (const auto& [number, member] : type.fields) {
      const ProtoValues values = in.all(number);
      if (values.empty() && member.has_presence && !member.is_repeated) continue;
      out_.add_key(member.name);
      add_field(member, values, depth);
    }
    for (ProtoValues rest = in.all(); !rest.empty();) {
      const ProtoValues values = in.all(rest.front().number);
      rest = rest.subspan(values.size());
      if (type.fields.contains(values.front().number)) continue;
      out_.add_key(std::to_string(values.front().number));
      add_field({.is_repeated = values.size() > 1}, values, depth);
    }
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

  bool add_well_known(const ProtoType& type, const ProtoWire& in, int depth) {
    if (!type.name.starts_with("google.protobuf.")) return false;
    if (type.name.ends_with(".Timestamp"))
      return out_.add_time(static_cast<std::int64_t>(in.last(1).bits), static_cast<std::int64_t>(in.last(2).bits));
    // These are shown as their only field.
    const bool is_wrapper = type.fields.size() == 1 && type.name.ends_with("Value");
    if (!is_wrapper && !type.name.ends_with(".Struct") && !type.name.ends_with(".Value")) return false;
    const auto member = type.fields.find(in.all().empty() ? 1 : in.all().front().number);
    if (member == type.fields.end()) return false;
    add_field(member->second, in.all(member->first), depth);
    return true;
  }

  void add_field(const ProtoField& member, ProtoValues values, int depth) {
    if (!member.is_repeated) return add_single(member, values, depth);
    const bool is_map = member.kind == Kind::message && member.type->is_map_entry && member.type->fields.contains(1) &&
                        member.type->fields.contains(2);
    const pbf_wire_type expected = wire_type_of(member.kind);
    out_.add_raw(is_map ? "{" : "[");
    for (const ProtoValue& value : values) {
      if (!out_.ok()) return;
      if (is_map) {
        add_map_entry(*member.type, split({&value, 1}), depth);
      } else if (value.wire_type == pbf_wire_type::length_delimited && value.wire_type != expected) {
        for (std::string_view rest = value.bytes; !rest.empty() && out_.ok();) {
          out_.add_separator();
          add_scalar(member, {.bits = take_packed(expected, rest)});
        }
      } else {
        out_.add_separator();
        add_single(member, {&value, 1}, depth);
      }
    }
    out_.add_raw(is_map ? "}" : "]");
  }

  void add_map_entry(const ProtoType& entry, const ProtoWire& in, int depth) {
    const Kind kind = entry.fields.at(1).kind;
    out_.add_key(kind == Kind::string ? std::string(in.last(1).bytes) : proto_integer_text(kind, in.last(1).bits));
    add_single(entry.fields.at(2), in.all(2), depth);
  }

  void add_single(const ProtoField& member, ProtoValues values, int depth) {
    if (!out_.ok()) return;
    if (!values.empty() && member.kind != Kind::unknown && values.back().wire_type != wire_type_of(member.kind))
      return out_.fail("the field " + member.name.substr(0, kSchemaNameBytesMax) + " has another type in the record");
    if (member.kind == Kind::message) return add_message(*member.type, values, depth + 1);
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
        if (member.kind == Kind::bytes || value.wire_type == pbf_wire_type::length_delimited)
          return out_.add_base64(value.bytes);
        return out_.add_raw(proto_integer_text(member.kind, value.bits));
    }
  }

  void add_symbol(const ProtoType& type, std::int32_t number) {
    if (type.name == "google.protobuf.NullValue") return out_.add_raw("null");
    const auto symbol = type.symbols.find(number);
    if (symbol == type.symbols.end()) return out_.add_integer(number);
    out_.add_string(symbol->second);
  }

  JsonOutput& out_;
};

}  // namespace

ClientResult<std::string> proto_to_json(const ProtoType& file, ByteView payload) {
  wire::Reader in(payload);
  const ProtoType* const type = read_message_indexes(file, in);
  if (type == nullptr) return client_error("the record names a message that the schema does not have");
  const ProtoValue message{.bytes = in.read_text(in.remaining())};
  JsonOutput out(payload.size());
  try {
    ProtoPayload(out).add_message(*type, {&message, 1}, 0);
  } catch (const protozero::exception&) {
    out.fail("the record is malformed, has too many fields, or has a group");
  }
  return out.take();
}

}  // namespace muir::server
