#pragma once

#include <cstdint>
#include <vector>

#include "server/coordinator/share_state/share_state.h"

namespace muir::server {

// Returns the same records as sorted, disjoint batches, without those before `start_offset`.  Where batches overlap,
// the higher delivery count wins, then the higher delivery state.  So the order of writes does not matter.
std::vector<ShareStateBatch> combine_batches(const std::vector<ShareStateBatch>& batches, std::int64_t start_offset);

// Appends batches to batches of another type.  Each message has a type of its own for them.
template <class To, class From>
void append_batches(std::vector<To>& to, const std::vector<From>& from) {
  to.reserve(to.size() + from.size());
  for (const From& batch : from) {
    To& added = to.emplace_back();
    added.first_offset = batch.first_offset;
    added.last_offset = batch.last_offset;
    added.delivery_state = batch.delivery_state;
    added.delivery_count = batch.delivery_count;
  }
}

}  // namespace muir::server
