#include <bit>
#include <ratio>

#include <boost/endian/conversion.hpp>
#include <fmt/format.h>

#include "server/schemas/avro_schema.h"
#include "server/schemas/json_output.h"
#include "server/schemas/logical_values.h"
#include "wire/codec/reader.h"

namespace muir::server {
namespace {

class AvroPayload {
 public:
  explicit AvroPayload(ByteView payload) : in_(payload), out_(payload.size()) {}

  std::string decode(const AvroType& type) {
    // Confluent's serializers write a value of the schema "bytes" without its length.
    if (type.kind == Kind::bytes)
      add_bytes(type, in_.remaining());
    else
      add_value(type, 0);
    if (!in_.ok()) reject_schema("the record ends early, or has a malformed number");
    if (in_.remaining() > 0) out_.fail("the record is longer than its schema describes");
    return out_.take();
  }

 private:
  using Kind = AvroType::Kind;
  using Logical = AvroType::Logical;

  bool ok() const { return in_.ok() && out_.ok(); }
  std::size_t read_size() { return static_cast<std::size_t>(in_.read_varlong()); }

  void add_value(const AvroType& type, int depth) {
    if (!out_.allows_depth(depth)) return;
    switch (type.kind) {
      case Kind::null:
        return out_.add_raw("null");
      case Kind::boolean:
        return out_.add_raw(in_.read_bool() ? "true" : "false");
      case Kind::int32:
      case Kind::int64:
        return add_integer(type, in_.read_varlong());
      case Kind::float32:
        return out_.add_real(std::bit_cast<float>(boost::endian::endian_reverse(in_.read_int32())));
      case Kind::float64:
        return out_.add_real(std::bit_cast<double>(boost::endian::endian_reverse(in_.read_int64())));
      case Kind::bytes:
        return add_bytes(type, read_size());
      case Kind::fixed:
        return add_bytes(type, type.size);
      case Kind::string:
        return out_.add_string(in_.read_text(read_size()));
      case Kind::record:
        return add_record(type, depth);
      case Kind::array:
      case Kind::map:
        return add_blocks(type, depth);
      case Kind::enumeration:
        if (const std::size_t index = read_size(); index < type.symbols.size())
          return out_.add_string(type.symbols[index]);
        return out_.fail("an enum has no such symbol");
      case Kind::choice:
        if (const std::size_t index = read_size(); index < type.parts.size())
          return add_value(*type.parts[index], depth + 1);
        return out_.fail("a union has no such branch");
    }
  }

  void add_integer(const AvroType& type, std::int64_t number) {
    constexpr std::int64_t kDay = 86'400;
    if (type.logical == Logical::none) return out_.add_integer(number);
    const std::int64_t ticks = type.ticks_per_second, borrowed = number % ticks < 0 ? 1 : 0;
    SecondsAndNanos time{number / ticks - borrowed, (number % ticks + borrowed * ticks) * (std::nano::den / ticks)};
    if (type.logical == Logical::date) time.seconds = std::clamp<std::int64_t>(number, INT32_MIN, INT32_MAX) * kDay;
    std::string text = time_to_text(time);
    if (type.logical == Logical::date) text = text.substr(0, text.find('T'));
    if (type.logical == Logical::time)
      text = time.seconds >= 0 && time.seconds < kDay ? text.substr(text.find('T') + 1) : "";
    if (!out_.add_unless_empty(text, type.logical == Logical::timestamp ? "Z" : "")) out_.add_integer(number);
  }

  void add_bytes(const AvroType& type, std::size_t size) {
    const std::string_view bytes = in_.read_text(size);
    wire::Reader parts(as_bytes(bytes));
    std::string text;
    if (type.logical == Logical::decimal) text = decimal_to_text(bytes, type.scale);
    if (type.logical == Logical::uuid) text = uuid_to_text(bytes);
    if (type.logical == Logical::big_decimal) {
      const std::string_view digits = parts.read_text(static_cast<std::size_t>(parts.read_varlong()));
      text = decimal_to_text(digits, parts.read_varlong());
    }
    if (type.logical == Logical::duration) {
      out_.add_raw("{");
      for (const char* const unit : {"months", "days", "milliseconds"}) {
        out_.add_key(unit);
        out_.add_integer(boost::endian::endian_reverse(parts.read_uint32()));
      }
      return out_.add_raw("}");
    }
    if (!parts.ok() || !out_.add_unless_empty(text)) out_.add_base64(bytes);
  }

  void add_record(const AvroType& type, int depth) {
    out_.add_raw("{");
    for (const AvroField& member : type.fields) {
      if (!ok()) return;
      out_.add_key(member.name);
      add_value(*member.type, depth + 1);
    }
    out_.add_raw("}");
  }

  void add_blocks(const AvroType& type, int depth) {
    const bool is_map = type.kind == Kind::map;
    out_.add_raw(is_map ? "{" : "[");
    for (std::int64_t count = in_.read_varlong(); count != 0 && ok(); count = in_.read_varlong()) {
      if (count < 0) read_size();  // A negative count is followed by the size of the block.
      for (; count != 0 && ok(); count += count < 0 ? 1 : -1) {
        if (is_map)
          out_.add_key(in_.read_text(read_size()));
        else
          out_.add_separator();
        add_value(*type.parts.front(), depth + 1);
      }
      if (!ok()) return;
    }
    out_.add_raw(is_map ? "}" : "]");
  }

  wire::Reader in_;
  JsonOutput out_;
};

}  // namespace

std::string AvroSchema::decode(ByteView payload) const { return AvroPayload(payload).decode(*root_); }

std::string_view AvroSchema::record_name(ByteView payload) const {
  if (root_->kind != AvroType::Kind::choice) return root_->name;
  const auto index = static_cast<std::size_t>(wire::Reader(payload).read_varlong());
  return index < root_->parts.size() ? std::string_view(root_->parts[index]->name) : "";
}

}  // namespace muir::server
