#include "server/client/schemas/avro_payload.h"

#include <bit>
#include <ratio>

#include <boost/endian/conversion.hpp>
#include <fmt/format.h>

#include "server/client/schemas/json_output.h"
#include "wire/codec/reader.h"

namespace muir::server {
namespace {

constexpr std::int64_t kDecimalScaleMax = 100;

// `bytes` is a big-endian number in two's complement, of 1 to 16 bytes.
std::string decimal_text(std::string_view bytes, std::size_t scale) {
  const bool is_negative = static_cast<unsigned char>(bytes.front()) >= 0x80;
  __uint128_t bits = is_negative ? ~__uint128_t{0} : 0;
  for (const char byte : bytes) bits = bits << 8 | static_cast<unsigned char>(byte);
  std::string digits = fmt::format("{:0{}}", is_negative ? ~bits + 1 : bits, scale + 1);
  if (scale > 0) digits.insert(digits.size() - scale, 1, '.');
  return is_negative ? '-' + digits : digits;
}

class AvroPayload {
 public:
  explicit AvroPayload(ByteView payload) : in_(payload), out_(payload.size()) {}

  ClientResult<std::string> decode(const AvroType& type) {
    // Confluent's serializers write a value of the schema "bytes" without its length.
    if (type.kind == Kind::bytes)
      add_bytes(type, in_.remaining());
    else
      add_value(type, 0);
    if (!in_.ok()) return client_error("the record ends early, or has a malformed number");
    if (in_.remaining() > 0) out_.fail("the record is longer than its schema describes");
    return out_.take();
  }

 private:
  using Kind = AvroType::Kind;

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
        if (const std::size_t index = read_size(); index < type.names.size()) return out_.add_string(type.names[index]);
        return out_.fail("an enum has no such symbol");
      case Kind::choice:
        if (const std::size_t index = read_size(); index < type.parts.size())
          return add_value(*type.parts[index], depth + 1);
        return out_.fail("a union has no such branch");
    }
  }

  void add_integer(const AvroType& type, std::int64_t number) {
    if (type.is_date && out_.add_date(number)) return;
    if (const std::int64_t ticks = type.ticks_per_second; ticks > 0) {
      const std::int64_t borrowed = number % ticks < 0 ? 1 : 0;
      if (out_.add_time(number / ticks - borrowed, (number % ticks + borrowed * ticks) * (std::nano::den / ticks)))
        return;
    }
    out_.add_integer(number);
  }

  void add_bytes(const AvroType& type, std::size_t size) {
    const std::string_view bytes = in_.read_text(size);
    if (type.scale < 0 || type.scale > kDecimalScaleMax || bytes.empty() || bytes.size() > sizeof(__uint128_t))
      return out_.add_base64(bytes);
    out_.add_string(decimal_text(bytes, static_cast<std::size_t>(type.scale)));
  }

  void add_record(const AvroType& type, int depth) {
    out_.add_raw("{");
    for (std::size_t i = 0; i < type.parts.size() && ok(); ++i) {
      out_.add_key(type.names[i]);
      add_value(*type.parts[i], depth + 1);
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

ClientResult<std::string> avro_to_json(const AvroType& type, ByteView payload) {
  return AvroPayload(payload).decode(type);
}

}  // namespace muir::server
