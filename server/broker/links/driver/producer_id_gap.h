#pragma once

#include <algorithm>
#include <cstdint>

#include "wire/base/uuid.h"

// A cluster assigns new producer ids far above those of its sources.  A producer with the id of a copied batch could
// have its records acknowledged as duplicates.
namespace muir::server {

// Returns the first id that a cluster never reaches by counting.  A client can put any id into a batch, so such ids
// must not use up the remaining ones.
inline std::int64_t unreachable_producer_id(std::int64_t next_id) {
  return std::clamp<std::int64_t>(next_id, 0, std::int64_t{1} << 61) + (std::int64_t{1} << 52);
}

// Returns where to continue.  The gap leaves room for the ids that the source assigns later.  Its random part
// separates two clusters that start from the same id.
inline std::int64_t producer_id_after_gap(std::int64_t highest_id, const Uuid& random) {
  constexpr std::int64_t kGapMin = std::int64_t{1} << 34;
  const auto extra =
      (std::to_integer<std::int64_t>(random.bytes[14]) << 8) + std::to_integer<std::int64_t>(random.bytes[15]);
  return std::max<std::int64_t>(highest_id, 0) + kGapMin + (extra << 20);
}

}  // namespace muir::server
