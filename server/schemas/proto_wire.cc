#include "server/schemas/proto_wire.h"

#include <algorithm>
#include <bit>
#include <cfloat>
#include <cmath>
#include <iterator>

#include <protozero/varint.hpp>

#include "server/schemas/walk.h"

namespace muir::server {

namespace {

[[noreturn]] void reject_encoding() { reject_schema("the Protobuf encoding is malformed"); }

std::string_view take_bytes(std::string_view& rest, std::uint64_t size) {
  if (size > rest.size()) reject_encoding();
  return std::exchange(rest, rest.substr(size)).substr(0, size);
}

}  // namespace

std::uint64_t take_number(WireType type, std::string_view& rest) {
  std::uint64_t bits = 0;
  if (type != WireType::varint) {
    const std::string_view bytes = take_bytes(rest, type == WireType::fixed32 ? 4 : 8);
    for (auto at = bytes.rbegin(); at != bytes.rend(); ++at) bits = bits << 8 | static_cast<unsigned char>(*at);
    return bits;
  }
  try {
    const char* at = rest.begin();
    bits = protozero::decode_varint(&at, rest.end());
    rest = {at, rest.end()};
    return bits;
  } catch (const protozero::exception&) {
    reject_encoding();
  }
}

ProtoValue take_proto_value(std::string_view& rest, int depth) {
  const std::uint64_t tag = take_number(WireType::varint, rest);
  ProtoValue value{static_cast<std::uint32_t>(tag >> 3), static_cast<WireType>(tag & 7)};
  if (value.number == 0 || tag > UINT32_MAX || value.wire_type > WireType::fixed32 || depth > kSchemaDepthMax)
    reject_encoding();
  if (value.wire_type == WireType::length_delimited) {
    value.bytes = take_bytes(rest, take_number(WireType::varint, rest));
  } else if (value.wire_type == WireType::group_start) {
    const char* const begin = rest.begin();
    ProtoValue inner;
    while (inner.wire_type != WireType::group_end) {
      value.bytes = {begin, rest.begin()};
      inner = take_proto_value(rest, depth + 1);
    }
    if (inner.number != value.number) reject_encoding();
  } else if (value.wire_type != WireType::group_end) {
    value.bits = take_number(value.wire_type, rest);
  } else if (depth == 0) {
    reject_encoding();
  }
  return value;
}

void add_varint(std::string& out, std::uint64_t bits) { protozero::write_varint(std::back_inserter(out), bits); }

void add_little_endian(std::string& out, std::uint64_t bits, int bytes) {
  for (; bytes > 0; --bytes, bits >>= 8) out += static_cast<char>(bits);
}

bool add_real(std::string& out, long double number, bool is_double) {
  if (is_double)
    add_little_endian(out, std::bit_cast<std::uint64_t>(static_cast<double>(number)), 8);
  else
    add_little_endian(out, std::bit_cast<std::uint32_t>(static_cast<float>(number)), 4);
  return is_double || std::isfinite(static_cast<float>(number)) == std::isfinite(number);
}

void add_tag(std::string& out, std::int64_t number, WireType type) {
  add_varint(out, static_cast<std::uint64_t>(number) << 3 | static_cast<unsigned>(type));
}

void add_proto_field(std::string& out, std::int64_t number, std::int64_t value) {
  add_tag(out, number, WireType::varint);
  add_varint(out, static_cast<std::uint64_t>(value));
}

void add_proto_field(std::string& out, std::int64_t number, std::string_view bytes) {
  add_tag(out, number, WireType::length_delimited);
  add_varint(out, bytes.size());
  out += bytes;
}

ProtoWire::ProtoWire(ProtoValues parts) {
  for (const ProtoValue& part : parts) {
    for (std::string_view rest = part.bytes; !rest.empty();) {
      if (values_.size() == kValuesMax) reject_schema("a message has more than {} values", kValuesMax);
      values_.push_back(take_proto_value(rest));
    }
  }
  if (!std::ranges::is_sorted(values_, {}, &ProtoValue::number))
    std::ranges::stable_sort(values_, {}, &ProtoValue::number);
}

ProtoValues ProtoWire::all(std::uint32_t number) const {
  return {std::ranges::lower_bound(values_, number, {}, &ProtoValue::number),
          std::ranges::upper_bound(values_, number, {}, &ProtoValue::number)};
}

ProtoValue ProtoWire::last(std::uint32_t number) const {
  const ProtoValues values = all(number);
  return values.empty() ? ProtoValue() : values.back();
}

}  // namespace muir::server
