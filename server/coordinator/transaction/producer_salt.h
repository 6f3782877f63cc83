#pragma once

#include <cstdint>
#include <limits>

#include "wire/base/ids.h"

namespace muir::server {

// Returns the id that a producer of an imported tenant has in __consumer_offsets.  No cluster assigns ids this high.  A
// salt of zero, and an id that is not valid, change nothing.
inline ProducerId salted_producer_id(ProducerId id, std::int64_t salt) {
  if (salt == 0 || id.value < 0) return id;
  return ProducerId{((id.value ^ salt) & std::numeric_limits<std::int64_t>::max()) | (std::int64_t{1} << 62)};
}

}  // namespace muir::server
