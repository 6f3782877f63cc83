#pragma once

#include "server/coordinator/share_state/share_state_command.h"
#include "server/coordinator/share_state/state_batches.h"

// The five APIs of the share coordinator have the same form: topics with partitions, each with some of the fields of a
// ShareState.  These functions convert the fields that a partition of a request or a response has.
namespace muir::server {

template <class Partition>
void copy_to_message(const ShareState& state, Partition& partition) {
  if constexpr (requires { partition.state_epoch; }) partition.state_epoch = state.state_epoch;
  if constexpr (requires { partition.leader_epoch; }) partition.leader_epoch = state.leader_epoch;
  if constexpr (requires { partition.start_offset; }) partition.start_offset = state.start_offset;
  if constexpr (requires { partition.delivery_complete_count; })
    partition.delivery_complete_count = state.delivery_complete_count;
  if constexpr (requires { partition.state_batches; }) append_batches(partition.state_batches, state.batches);
}

template <class Partition>
ShareState state_in_message(const Partition& partition) {
  ShareState state;
  if constexpr (requires { partition.state_epoch; }) state.state_epoch = partition.state_epoch;
  if constexpr (requires { partition.leader_epoch; }) state.leader_epoch = partition.leader_epoch;
  if constexpr (requires { partition.start_offset; }) state.start_offset = partition.start_offset;
  if constexpr (requires { partition.delivery_complete_count; })
    state.delivery_complete_count = partition.delivery_complete_count;
  if constexpr (requires { partition.state_batches; }) append_batches(state.batches, partition.state_batches);
  return state;
}

}  // namespace muir::server
