// A follower whose log cannot simply be continued, and transfers that take longer than the time-outs.
#include <fmt/format.h>

#include "storage/raft/quorum_state.h"

namespace muir::storage {

// What is below the high watermark or in a snapshot was committed.  A leader lacks it only after a loss of disks.
void QuorumState::truncate_for(OffsetAndEpoch diverging, Actions& actions) {
  const Offset end = log_.truncation_for(diverging);
  if (high_watermark_ && end < *high_watermark_) {
    actions.emplace_back(Halt{fmt::format("the leader asks to truncate to {}, below the high watermark {}", end.value,
                                          high_watermark_->value)});
    return;
  }
  const OffsetAndEpoch snapshot = log_.latest_snapshot().value_or(kBootstrapSnapshotId);
  if (snapshot.offset <= end && snapshot.epoch <= diverging.epoch) {
    log_.truncated_to(end);
    voters_.truncate_to(end);
    actions.emplace_back(TruncateLog{end});
    return;
  }
  const bool was_recovered = epoch_.value - log_.end().epoch.value >= kEpochsSkippedByRecovery / 2;
  const bool has_applied_records = high_watermark_.has_value();
  if (!was_recovered || has_applied_records) {
    actions.emplace_back(Halt{fmt::format("the leader lacks records of the snapshot at offset {} in epoch {}",
                                          snapshot.offset.value, snapshot.epoch.value)});
    return;
  }
  log_ = {};
  voters_.clear();
  actions.emplace_back(DiscardLog{});
}

void QuorumState::begin_snapshot(OffsetAndEpoch id, NodeId from, Actions& actions) {
  if (id.offset < Offset{0} || id.epoch < Epoch{0}) {
    actions.emplace_back(ReportViolation{"a snapshot id without offset or epoch"});
  } else if (high_watermark_ && id.offset < *high_watermark_) {
    actions.emplace_back(Halt{fmt::format("the leader offers a snapshot at {}, below the high watermark {}",
                                          id.offset.value, high_watermark_->value)});
  } else {
    std::get<FollowerState>(state_).fetching_snapshot = id;
    actions.emplace_back(FetchSnapshot{from, id});
  }
}

void QuorumState::part_arrived(NodeId from, Instant now) {
  pacing_.extend(from, now);
  auto* follower = std::get_if<FollowerState>(&state_);
  // A bootstrap server sends records only if it is the leader.
  if (follower != nullptr && (from == follower->leader_id || from < NodeId{0}))
    follower->transfer_deadline = now + config_.fetch_timeout;
}

// Bytes keep arriving for a while after their sender has ended.  So a follower that waits for them starts no election,
// but does not prevent that of others.
void QuorumState::wait_for_transfer(Instant now) {
  auto* follower = std::get_if<FollowerState>(&state_);
  if (follower == nullptr || now < follower->fetch_deadline || follower->transfer_deadline <= now) return;
  follower->fetch_deadline = follower->transfer_deadline;
  follower->has_fetched = false;
}

void QuorumState::snapshot_requested(const ReplicaKey& replica, Instant now) {
  LeaderState* const state = leader();
  if (state != nullptr && replica.id != config_.local.id) state->heard_from(replica, now);
}

}  // namespace muir::storage
