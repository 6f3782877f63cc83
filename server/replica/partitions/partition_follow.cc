// A replica that follows a leader: its log becomes the leader's.

#include <algorithm>

#include "server/replica/partitions/partition.h"
#include "server/replica/partitions/storage_wait.h"
#include "server/runtime/metrics/shard_metrics.h"

namespace muir::server {
namespace {

// DeleteRecords can put the start of the leader's log into a batch.  An empty replica then has to begin where that
// batch does: returns this offset.
std::optional<Offset> start_of_split_batch(const storage::Log& log, ByteView records) {
  const Offset start = log.log_start_offset();
  if (start != log.log_end_offset()) return std::nullopt;
  const auto first = wire::BatchView::parse(records);
  if (!first || start <= first->base_offset() || first->last_offset() < start) return std::nullopt;
  return first->base_offset();
}

}  // namespace

bool Partition::follows_in(Epoch leader_epoch) const {
  return !stopped_ && state_.role() == storage::ReplicaRole::follower && state_.leader_epoch() == leader_epoch;
}

std::optional<Partition::FollowPosition> Partition::follow_position() const {
  if (stopped_ || state_.role() != storage::ReplicaRole::follower || state_.leader() < NodeId{0}) return std::nullopt;
  return FollowPosition{state_.leader(), state_.leader_epoch(), log_->log_end_offset(),
                        log_->leader_epochs().latest_epoch().value_or(kNoEpoch), log_->log_start_offset()};
}

bool Partition::must_wait_to_follow() const {
  if (!throttled_.as_follower || host_.quotas == nullptr) return false;
  const auto& isr = state_.registration().isr;
  const bool is_in_sync = std::ranges::find(isr, host_.replication.self) != isr.end();
  return !is_in_sync && host_.quotas->follower.is_exceeded(host_.shard.clock().now());
}

Task<Result<void>> Partition::append_fetched(ByteView records, Epoch leader_epoch, Offset leader_high_watermark,
                                             Offset leader_log_start) {
  const auto self = shared_from_this();
  StorageWait waiting(host_.shard.clock().now());
  if (const auto start = start_of_split_batch(*log_, records)) {
    const auto restarted = co_await restart_at(*start, leader_epoch);
    if (!restarted) co_return restarted.error();
  }
  const auto turn = co_await changes_.turn();
  if (!follows_in(leader_epoch)) co_return ReplicaErrc::not_leader_or_follower;
  if (!records.empty()) {
    if (throttled_.as_follower && host_.quotas != nullptr)
      host_.quotas->follower.record(records.size(), host_.shard.clock().now());
    const auto appended = co_await log_->append_as_follower(records, leader_epoch);
    if (!appended) co_return failed(appended.error());
    count_event(Event::replication_bytes_in, records.size());
    if (state_.is_adding_replica(host_.replication.self)) count_event(Event::reassignment_bytes_in, records.size());
    carry_out(state_.appended(log_->log_end_offset(), host_.shard.clock().now()));
  }
  carry_out(state_.leader_said(leader_high_watermark));
  const Offset start = std::min(leader_log_start, log_->high_watermark());
  if (log_->log_start_offset() < start) {
    const auto raised = co_await log_->increment_log_start_offset(start);
    if (!raised) co_return failed(raised.error());
    carry_out(state_.log_start_moved(log_->log_start_offset()));
  }
  co_return ok();
}

Task<Result<void>> Partition::truncate_diverged(storage::EpochEnd leader_end, Epoch leader_epoch) {
  const auto own = log_->leader_epochs().end_offset_for(leader_end.epoch, log_->log_end_offset());
  std::optional<storage::EpochEnd> local;
  if (own.epoch != kNoEpoch) local = storage::EpochEnd{own.epoch, own.end_offset};
  const Offset end = log_->log_end_offset();
  const auto plan = storage::plan_truncation(leader_end, local, end, end);
  co_return co_await truncate_to(plan.offset, leader_epoch);
}

// The recovery point is written before anything is appended: after a crash, records would otherwise be trusted that
// were written over the removed ones and not synced.
Task<Result<void>> Partition::truncate_to(Offset offset, Epoch leader_epoch) {
  const auto self = shared_from_this();
  const auto turn = co_await changes_.turn();
  if (!follows_in(leader_epoch)) co_return ReplicaErrc::not_leader_or_follower;
  StorageWait waiting(host_.shard.clock().now());
  const auto truncated = co_await log_->truncate_to(offset);
  if (!truncated) co_return failed(truncated.error());
  state_.truncated(log_->log_end_offset());
  moved();
  if (*truncated > 0 && host_.truncated) co_await host_.truncated();
  co_return ok();
}

Task<Result<void>> Partition::restart_at(Offset offset, Epoch leader_epoch) {
  const auto self = shared_from_this();
  const auto turn = co_await changes_.turn();
  if (!follows_in(leader_epoch)) co_return ReplicaErrc::not_leader_or_follower;
  const auto emptied = co_await log_->truncate_fully_and_start_at(offset);
  if (!emptied) co_return failed(emptied.error());
  state_.log_opened(log_->log_start_offset(), log_->log_end_offset(), offset);
  moved();
  if (host_.truncated) co_await host_.truncated();
  co_return ok();
}

}  // namespace muir::server
