#include "server/broker/share/acknowledgement.h"

#include <algorithm>

namespace muir::server {
namespace {

bool has_valid_types(const Acknowledgement& acknowledgement, AcknowledgeType type_max) {
  const auto is_valid = [type_max](std::int8_t type) { return type >= 0 && AcknowledgeType{type} <= type_max; };
  const std::span<const std::int8_t> types = acknowledgement.types;
  if (types.empty() || !std::ranges::all_of(types, is_valid)) return false;
  const std::uint64_t distance = static_cast<std::uint64_t>(acknowledgement.last_offset.value) -
                                 static_cast<std::uint64_t>(acknowledgement.first_offset.value);
  return types.size() == 1 || types.size() - 1 == distance;
}

}  // namespace

bool are_well_formed(std::span<const Acknowledgement> acknowledgements, bool is_renew_ack) {
  Offset previous_last = kNoOffset;
  for (const Acknowledgement& one : acknowledgements) {
    if (one.first_offset > one.last_offset || one.first_offset < previous_last) return false;
    if (!has_valid_types(one, is_renew_ack ? AcknowledgeType::renew : AcknowledgeType::reject)) return false;
    previous_last = one.last_offset;
  }
  return true;
}

}  // namespace muir::server
