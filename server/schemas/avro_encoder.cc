#include <bit>
#include <cmath>

#include <protozero/varint.hpp>

#include "server/schemas/avro_schema.h"
#include "server/schemas/json_text.h"
#include "server/schemas/logical_values.h"
#include "server/schemas/proto_wire.h"
#include "wire/codec/base64.h"
#include "wire/codec/json_members.h"

namespace muir::server {

namespace {

// Writes the JSON of the decoder in Avro's binary encoding.  A union may also be {"TYPE": VALUE}, as in Avro's own
// JSON.
class AvroEncoder {
 public:
  using Json = boost::json::value;

  explicit AvroEncoder(StepBudget& budget) : budget_(budget) {}

  // Returns false, and sets `error`, if the value does not fit.
  bool add(const AvroType& type, const Json& value, const FieldPath& path) {
    budget_.spend(1 + (value.is_string() ? value.get_string().size() / 8 : 0));
    if (out.size() > kDecodedBytesMax) reject_schema("the record is too large");
    if (type.kind == Kind::choice) return add_branch(type, value, path / "");
    if (type.kind == Kind::record && value.is_object()) return add_record(type, value.get_object(), path);
    if ((type.kind == Kind::array && value.is_array()) || (type.kind == Kind::map && value.is_object()))
      return add_block(*type.parts.front(), value, path);
    if (add_scalar(type, value)) return true;
    const std::string_view wanted =
        type.logical == Logical::none ? type.label() : json_members::text(*type.source, "logicalType");
    return fail(path, fmt::format("the value does not fit the type {}{}", wanted,
                                  wanted == "bytes"                                    ? " in base64"
                                  : wanted == "decimal" || wanted.ends_with("-millis") ? ", or has too many digits"
                                                                                       : ""));
  }

  // A default has no logical types, and its bytes are the code points of a string.
  bool add_default(const AvroField& member, const FieldPath& path) {
    const bool was_default = std::exchange(is_default_, true);
    const bool fits = add(*member.type, *member.default_value, path);
    is_default_ = was_default;
    return fits;
  }

  std::string out;
  std::string error;

 private:
  using Kind = AvroType::Kind;
  using Logical = AvroType::Logical;

  static void add_long(std::string& to, std::int64_t number) { add_varint(to, protozero::encode_zigzag64(number)); }

  static void add_text(std::string& to, std::string_view text) {
    add_long(to, std::ssize(text));
    to += text;
  }

  bool fail(const FieldPath& path, std::string_view why) {
    budget_.spend(10);
    error = path.describe(why);
    return false;
  }

  bool add_branch(const AvroType& type, const Json& value, const FieldPath& path) {
    const std::size_t size = out.size();
    const auto fits = [&](std::size_t index, const Json& content) {
      out.resize(size);
      add_long(out, static_cast<std::int64_t>(index));
      return add(*type.parts[index], content, path);
    };
    if (const auto* const object = value.if_object(); !is_default_ && object != nullptr && object->size() == 1) {
      const auto named = type.indexes.find(object->begin()->key());
      if (named != type.indexes.end() && fits(named->second, object->begin()->value())) return true;
    }
    if (const auto wide = type.indexes.find("double");
        !is_default_ && value.is_double() && wide != type.indexes.end() && type.indexes.contains("float"))
      return fits(wide->second, value);
    for (std::size_t i = 0; i < type.parts.size(); ++i)
      if ((type.parts[i]->kind == Kind::null) == value.is_null() && fits(i, value)) return true;
    const bool has_one_choice = !value.is_null() && type.parts.size() - type.indexes.count("null") == 1;
    return !has_one_choice && fail(path, "the value fits no branch of the union");
  }

  bool add_record(const AvroType& type, const boost::json::object& object, const FieldPath& path) {
    budget_.spend(object.size());
    for (const auto& member : object)
      if (!is_default_ && !type.indexes.contains(member.key()))
        return fail(path / member.key(), "the schema has no such field");
    for (const AvroField& member : type.fields) {
      const Json* const value = object.if_contains(member.name);
      if (value == nullptr && member.default_value == nullptr)
        return fail(path / member.name, "the field is missing, and has no default");
      if (value != nullptr ? !add(*member.type, *value, path / member.name) : !add_default(member, path / member.name))
        return false;
    }
    return true;
  }

  bool add_block(const AvroType& element, const Json& value, const FieldPath& path) {
    const std::int64_t count = value.is_array() ? std::ssize(value.get_array()) : std::ssize(value.get_object());
    add_long(out, count);
    if (value.is_array()) {
      for (const Json& one : value.get_array())
        if (!add(element, one, path / "*")) return false;
    } else {
      for (const auto& member : value.get_object()) {
        budget_.spend(member.key().size() / 8);
        add_text(out, member.key());
        if (!add(element, member.value(), path / member.key())) return false;
      }
    }
    if (count > 0) add_long(out, 0);
    return true;
  }

  bool add_scalar(const AvroType& type, const Json& value) {
    switch (type.kind) {
      case Kind::null:
        return value.is_null();
      case Kind::boolean:
        if (value.is_bool()) out += static_cast<char>(value.get_bool());
        return value.is_bool();
      case Kind::string:
        if (value.is_string()) add_text(out, value.get_string());
        return value.is_string();
      case Kind::int32:
      case Kind::int64: {
        const auto number = integer_of(type, value);
        if (number) add_long(out, *number);
        return number && (type.kind == Kind::int64 || std::in_range<std::int32_t>(*number));
      }
      case Kind::float32:
      case Kind::float64: {
        const auto number = json_number(value);
        return number && (is_default_ || !value.is_string() || !std::isfinite(*number)) &&
               add_real(out, *number, type.kind == Kind::float64);
      }
      case Kind::enumeration: {
        const auto found = value.is_string() ? type.indexes.find(value.get_string()) : type.indexes.end();
        if (found != type.indexes.end()) add_long(out, static_cast<std::int64_t>(found->second));
        return found != type.indexes.end();
      }
      case Kind::bytes:
      case Kind::fixed: {
        const auto bytes = is_default_ ? code_points_of(value) : bytes_of(type, value);
        if (bytes && type.kind == Kind::bytes) add_long(out, std::ssize(*bytes));
        if (bytes) out += *bytes;
        return bytes && (type.kind == Kind::bytes || bytes->size() == type.size);
      }
      default:
        return false;
    }
  }

  std::optional<std::int64_t> integer_of(const AvroType& type, const Json& value) const {
    constexpr std::int64_t kDay = 86'400;
    if (value.is_int64()) return value.get_int64();
    if (is_default_ || !value.is_string() || type.logical == Logical::none) return std::nullopt;
    const auto time =
        time_from_text((type.logical == Logical::time ? "1970-01-01T" : "") + std::string(value.get_string()));
    const std::int64_t tick = std::nano::den / type.ticks_per_second;
    if (!time || time->nanoseconds % tick != 0 || std::abs(time->seconds) >= INT64_MAX / type.ticks_per_second)
      return std::nullopt;
    if (type.logical == Logical::date)
      return time->seconds % kDay == 0 ? std::optional(time->seconds / kDay) : std::nullopt;
    return time->seconds * type.ticks_per_second + time->nanoseconds / tick;
  }

  static std::optional<std::string> code_points_of(const Json& value) {
    if (!value.is_string()) return std::nullopt;
    std::string bytes;
    for (const char c : value.get_string()) {
      if ((c & 0xc0) == 0x80)
        bytes.back() = static_cast<char>((bytes.back() & 3) << 6 | (c & 0x3f));
      else
        bytes += c;
    }
    return bytes;
  }

  static std::optional<std::string> bytes_of(const AvroType& type, const Json& value) {
    std::string bytes;
    if (type.logical == Logical::none) {
      const auto decoded = value.is_string() ? wire::from_base64(value.get_string()) : std::nullopt;
      return decoded ? std::optional(std::string(as_text(*decoded))) : std::nullopt;
    }
    const std::string text = value.is_string()   ? std::string(value.get_string())
                             : value.is_number() ? print_json(value)
                                                 : "";
    if (type.logical == Logical::duration) {
      for (const char* const unit : {"months", "days", "milliseconds"})
        if (const auto count = json_members::integer<std::uint32_t>(value, unit)) add_little_endian(bytes, *count, 4);
    } else if (type.logical == Logical::uuid) {
      bytes = uuid_from_text(text);
    } else if (type.logical == Logical::decimal) {
      bytes = decimal_from_text(text, type.scale);
      const auto digits = std::ssize(decimal_to_text(bytes, 0)) - (text.starts_with('-') ? 1 : 0);
      if (bytes.empty() || digits > json_members::integer(*type.source, "precision").value_or(digits))
        return std::nullopt;
      if (bytes.size() < type.size && type.size <= kSchemaNameBytesMax)
        bytes.insert(0, type.size - bytes.size(), (bytes.front() & 0x80) != 0 ? '\xff' : '\0');
    } else if (const std::string digits = decimal_from_text(text, decimal_places(text)); !digits.empty()) {
      add_text(bytes, digits);
      add_long(bytes, decimal_places(text));
    }
    return bytes.empty() ? std::nullopt : std::optional(bytes);
  }

  StepBudget& budget_;
  bool is_default_ = false;
};

}  // namespace

bool has_valid_default(const AvroField& member, StepBudget& budget) {
  // Java checks only this much, and schemas of decimals rely on that.
  if (member.type->kind == AvroType::Kind::fixed) return member.default_value->is_string();
  return AvroEncoder(budget).add_default(member, {});
}

std::string AvroSchema::encode(std::string_view json, std::string_view) const {
  StepBudget budget = StepBudget::for_payload(json.size() + types_.size());
  AvroEncoder encoder(budget);
  if (!encoder.add(*root_, read_json_text(json), {})) reject_schema("{}", encoder.error);
  std::string_view payload = encoder.out;
  if (root_->kind == AvroType::Kind::bytes) take_number(WireType::varint, payload);
  return std::string(payload);
}

}  // namespace muir::server
