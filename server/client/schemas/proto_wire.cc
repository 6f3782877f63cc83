#include "server/client/schemas/proto_wire.h"

#include <algorithm>

#include <protozero/pbf_reader.hpp>

namespace muir::server {

ProtoWire::ProtoWire(ProtoValues parts) {
  using protozero::pbf_wire_type;
  for (const ProtoValue& part : parts) {
    for (protozero::pbf_reader reader(part.bytes.data(), part.bytes.size()); reader.next();) {
      if (values_.size() == kValuesMax) throw protozero::invalid_length_exception();
      ProtoValue& value = values_.emplace_back(ProtoValue{reader.tag(), reader.wire_type()});
      if (value.wire_type == pbf_wire_type::length_delimited) {
        const protozero::data_view view = reader.get_view();
        value.bytes = {view.data(), view.size()};
      } else if (value.wire_type == pbf_wire_type::varint) {
        value.bits = reader.get_uint64();
      } else {
        value.bits = value.wire_type == pbf_wire_type::fixed32 ? reader.get_fixed32() : reader.get_fixed64();
      }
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
