#pragma once

#include <cstdint>

namespace muir::server {

// The counters of a coordinator.  Its pure state machine reports them in its Effects.
enum class CoordinatorEvent : std::uint8_t {
  offset_commits,
  offset_deletions,
  offset_expirations,
  classic_rebalances,
  consumer_rebalances,
  share_rebalances,
  streams_rebalances,
  committed_transactions,
  aborted_transactions,
  kSize,
};

}  // namespace muir::server
