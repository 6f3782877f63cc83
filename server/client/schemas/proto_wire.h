#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include <protozero/types.hpp>

namespace muir::server {

// One occurrence of a field in Protobuf's encoding.
struct ProtoValue {
  std::uint32_t number = 0;
  protozero::pbf_wire_type wire_type = protozero::pbf_wire_type::varint;
  std::uint64_t bits = 0;
  std::string_view bytes;  // If it is length-delimited.
};
using ProtoValues = std::span<const ProtoValue>;

// The fields of an encoded message, which outlives this object.
class ProtoWire {
 public:
  static constexpr std::size_t kValuesMax = 1'000'000;

  // Merges the messages in `parts`.  Throws protozero::exception for malformed bytes, groups, or too many values.
  explicit ProtoWire(ProtoValues parts);
  explicit ProtoWire(const ProtoValue& message) : ProtoWire(ProtoValues(&message, 1)) {}

  ProtoValues all() const { return values_; }  // Sorted by number.
  ProtoValues all(std::uint32_t number) const;
  ProtoValue last(std::uint32_t number) const;  // Zero and empty if the field is absent.

 private:
  std::vector<ProtoValue> values_;
};

}  // namespace muir::server
