#pragma once

#include "server/coordinator/share_state/state_batches.h"

namespace muir::server {

// Applies the value of a ShareUpdate record to the state of its partition.
inline void apply_share_update(ShareState& state, const ShareState& update) {
  if (update.start_offset != -1) state.start_offset = update.start_offset;
  if (update.leader_epoch != -1) state.leader_epoch = update.leader_epoch;
  state.delivery_complete_count = update.delivery_complete_count;
  append_batches(state.batches, update.batches);
  state.batches = combine_batches(state.batches, state.start_offset);
}

}  // namespace muir::server
