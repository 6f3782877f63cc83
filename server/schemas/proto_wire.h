#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace muir::server {

// Protobuf's encoding.  The functions that read throw a SchemaError for malformed bytes.
enum class WireType : std::uint8_t { varint, fixed64, length_delimited, group_start, group_end, fixed32 };

// One occurrence of a field.
struct ProtoValue {
  std::uint32_t number = 0;
  WireType wire_type = WireType::varint;
  std::uint64_t bits = 0;
  std::string_view bytes;  // If it is length-delimited, or a group.
};
using ProtoValues = std::span<const ProtoValue>;

// These remove what they return from `rest`.
std::uint64_t take_number(WireType type, std::string_view& rest);
ProtoValue take_proto_value(std::string_view& rest, int depth = 0);

void add_varint(std::string& out, std::uint64_t bits);
void add_little_endian(std::string& out, std::uint64_t bits, int bytes);
bool add_real(std::string& out, long double number, bool is_double);  // Returns false if it is too large.
void add_tag(std::string& out, std::int64_t number, WireType type);
void add_proto_field(std::string& out, std::int64_t number, std::int64_t value);
void add_proto_field(std::string& out, std::int64_t number, std::string_view bytes);

// The fields of an encoded message, which outlives this object.
class ProtoWire {
 public:
  static constexpr std::size_t kValuesMax = 1'000'000;

  // Merges the messages in `parts`.
  explicit ProtoWire(ProtoValues parts);
  explicit ProtoWire(const ProtoValue& message) : ProtoWire(ProtoValues(&message, 1)) {}

  ProtoValues all() const { return values_; }  // Sorted by number.
  ProtoValues all(std::uint32_t number) const;
  ProtoValue last(std::uint32_t number) const;  // Zero and empty if the field is absent.

 private:
  std::vector<ProtoValue> values_;
};

}  // namespace muir::server
