#include "server/replica/partitions/partition_follower.h"

#include <algorithm>
#include <tuple>

#include "server/errors/replica_errc.h"
#include "server/replica/directories/storage_wait.h"
#include "server/replica/partitions/hidden_divergence.h"
#include "server/replica/partitions/partition.h"
#include "server/replica/partitions/remote_logs.h"
#include "server/replica/partitions/returned_replicas.h"
#include "server/runtime/log.h"
#include "server/runtime/metrics/shard_metrics.h"
#include "storage/log/log.h"
#include "wire/record/batch.h"

namespace muir::server {
namespace {

bool is_in_isr(const PartitionCore& core) {
  return std::ranges::count(core.state.registration().isr, core.host.replication.self) > 0;
}

// DeleteRecords can put the start of the leader's log into a batch.  A replica that ends there, and is empty
// or has only deleted records, has to begin where that batch does: returns this offset.
std::optional<Offset> start_of_split_batch(const storage::Log& log, ByteView records, Offset leader_log_start) {
  const Offset start = log.log_end_offset();
  if (std::max(log.log_start_offset(), leader_log_start) < start) return std::nullopt;
  const auto first = wire::BatchView::parse(records);
  if (!first || start <= first->base_offset() || first->last_offset() < start) return std::nullopt;
  return first->base_offset();
}

// Returns whether the leader has compacted the records after the end of `log`.
bool is_compacted_after(const storage::Log& log, ByteView records) {
  Offset end = log.log_end_offset();
  auto batch = wire::BatchView::parse(records);
  for (; batch && batch->end_offset() == end + batch->record_count(); batch = wire::BatchView::parse(records)) {
    end = batch->end_offset();
    records = records.subspan(batch->size_bytes());
  }
  return batch.has_value();
}

}  // namespace

bool PartitionFollower::follows_in(Epoch leader_epoch) const {
  return !core_.stopped && core_.state.role() == storage::ReplicaRole::follower &&
         core_.state.leader_epoch() == leader_epoch;
}

std::optional<FollowPosition> PartitionFollower::follow_position() const {
  if (core_.stopped || core_.state.role() != storage::ReplicaRole::follower || core_.state.leader() < NodeId{0})
    return std::nullopt;
  const storage::Log& log = *core_.log;
  FollowPosition position{core_.state.leader(), core_.state.leader_epoch(), log.log_end_offset(),
                          log.leader_epochs().latest_epoch().value_or(kNoEpoch), log.log_start_offset()};
  if (core_.moves < has_consumer_until_move_ && log.high_watermark() < log.log_end_offset() && is_in_isr(core_))
    position.high_watermark = log.high_watermark();
  return position;
}

bool PartitionFollower::is_throttled() const {
  if (!core_.throttled.as_follower || core_.host.quotas == nullptr) return false;
  return !is_in_isr(core_);
}

bool PartitionFollower::must_wait_to_follow() const {
  return is_throttled() && core_.host.quotas->follower.is_exceeded(core_.host.shard.clock().now());
}

// Returns false if tombstones or markers after the end of the log can have expired.  The leader keeps them while a
// replica is out of sync, so that can only have happened before this process opened the log, as with an old backup.
bool PartitionFollower::has_all_deletions() {
  const storage::Log& log = *core_.log;
  if (has_all_deletions_) return true;
  const std::int64_t known_ms = log.compactor().had_all_deletions_at_ms(log.log_end_offset() < core_.lost_end);
  has_all_deletions_ = log.size_bytes() == 0 || is_in_isr(core_) ||
                       core_.host.shard.clock().wall_ms() - log.config().delete_retention_ms < known_ms;
  return has_all_deletions_;
}

Task<std::optional<std::int64_t>> PartitionFollower::note_all_deletions() {
  const auto self = core_.partition.shared_from_this();
  const auto log = core_.log;
  if (core_.stopped || !log->config().cleanup_compact || core_.state.registration().replicas.size() < 2 ||
      log->size_bytes() == 0 || !has_all_deletions())
    co_return std::nullopt;
  const auto next_ms = co_await log->compactor().note_all_deletions();
  if (next_ms) co_return *next_ms;
  std::ignore = failures_.failed(*log, next_ms.error());
  co_return std::nullopt;
}

// Returns the offset from which a compacted log has to be copied again.
Task<std::optional<Offset>> PartitionFollower::find_unreliable_part(ByteView records, Epoch leader_epoch,
                                                                    Offset leader_high_watermark) {
  const auto log = core_.log;
  // Beyond its high watermark, the leader of a copy has only the gaps of its source.  It may be adding this replica to
  // the ISR.
  const bool is_current_copy = core_.state.is_copy() && leader_high_watermark <= log->log_end_offset();
  if (!has_all_deletions() && !is_current_copy && is_compacted_after(*log, records)) {
    log_warn("Copying a compacted log again, because it may lack expired tombstones",
             field("partition", core_.id.to_string()));
    co_return log->compactor().cleanable().segments.front().base_offset;
  }
  if (!may_hide_divergence(*log, leader_epoch, leader_high_watermark)) co_return std::nullopt;
  co_return co_await end_of_committed_batches(*log);
}

bool PartitionFollower::objects_to(Offset leader_end, Offset leader_high_watermark, Epoch leader_epoch) {
  constexpr std::chrono::seconds kObjectionTime{3};  // Other controllers than Muir's do not react.
  if (!core_.host.object_to_leader || !follows_in(leader_epoch) || !core_.state.keeps_committed_records()) return false;
  if (core_.log->high_watermark() <= leader_end || leader_end < leader_high_watermark) return false;
  const Instant now = core_.host.shard.clock().now();
  if (!objection_) {
    objection_.emplace(leader_epoch, now);
    log_warn("Objecting to a leader that lacks committed records", field("partition", core_.id.to_string()),
             field("from", leader_end.value), field("to", core_.log->high_watermark().value));
  }
  if (objection_->first != leader_epoch || objection_->second + kObjectionTime < now) return false;
  core_.host.object_to_leader(core_.id.key, leader_epoch);
  return true;
}

Task<Result<void>> PartitionFollower::append_fetched(ByteView records, Epoch leader_epoch, Offset leader_high_watermark,
                                                     Offset leader_log_start) {
  const auto self = core_.partition.shared_from_this();
  StorageWait waiting(core_.host.shard.clock().now());
  std::ignore = has_all_deletions();  // The result stays true, and the topic may be compacted later.
  if (core_.log->config().cleanup_compact) {
    const auto unreliable = co_await find_unreliable_part(records, leader_epoch, leader_high_watermark);
    if (unreliable && !self->recopier().may_discard_from(*unreliable)) co_return ok();
    if (unreliable) co_return co_await truncate_to(*unreliable, leader_epoch);
  }
  // The leader has no epochs below its log start, so it cannot tell whether uncommitted records there have diverged.
  const storage::Log& own = *core_.log;
  if (agrees_in_ != leader_epoch && own.log_end_offset() == leader_log_start &&
      own.high_watermark() < leader_log_start && own.leader_epochs().latest_epoch() != leader_epoch) {
    const auto restarted = co_await restart_at(leader_log_start, leader_epoch);
    if (!restarted) co_return restarted.error();
  }
  if (const auto start = start_of_split_batch(*core_.log, records, leader_log_start)) {
    const auto restarted = co_await restart_at(*start, leader_epoch);
    if (!restarted) co_return restarted.error();
  }
  const auto turn = co_await core_.changes.turn();
  if (!follows_in(leader_epoch)) co_return ReplicaErrc::not_leader_or_follower;
  agrees_in_ = leader_epoch;
  objection_.reset();
  Result<void> outcome = ok();
  if (!records.empty()) {
    if (core_.throttled.as_follower && core_.host.quotas != nullptr)
      core_.host.quotas->follower.record(records.size(), core_.host.shard.clock().now());
    const auto appended = co_await core_.log->appender().append_as_follower(records, leader_epoch);
    if (!appended) outcome = failures_.failed(appended.error());
    if (!appended && appended.error() != storage::Errc::disk_full) co_return outcome;
  }
  if (outcome && !records.empty()) {
    count_event(Event::replication_bytes_in, records.size());
    if (core_.state.is_adding_replica(core_.host.replication.self))
      count_event(Event::reassignment_bytes_in, records.size());
    core_.carry_out(core_.state.appended(core_.log->log_end_offset(), core_.host.shard.clock().now()));
  }
  core_.carry_out(core_.state.leader_said(leader_high_watermark));
  if (leader_high_watermark <= core_.log->log_end_offset()) core_.lost_end = Offset{0};
  // A full disk needs the log start too, because only that lets retention make room.
  const Offset start = std::min(leader_log_start, core_.log->high_watermark());
  if (core_.log->log_start_offset() < start) {
    const auto raised = co_await core_.log->retention().increment_log_start_offset(start);
    if (!raised) co_return failures_.failed(raised.error());
    core_.carry_out(core_.state.log_start_moved(core_.log->log_start_offset()));
  }
  co_return outcome;
}

Task<Result<void>> PartitionFollower::truncate_diverged(storage::EpochEnd leader_end, Epoch leader_epoch) {
  const auto own = core_.log->leader_epochs().end_offset_for(leader_end.epoch, core_.log->log_end_offset());
  std::optional<storage::EpochEnd> local;
  if (own.epoch != kNoEpoch) local = storage::EpochEnd{own.epoch, own.end_offset};
  const Offset end = core_.log->log_end_offset();
  const auto plan = storage::plan_truncation(leader_end, local, end, end);
  co_return co_await give_up_from(plan.offset, leader_epoch);
}

// After a crash the high watermark is that of an old checkpoint, until the replica is in sync again.
Task<Result<void>> PartitionFollower::give_up_from(Offset offset, Epoch leader_epoch) {
  const auto self = core_.partition.shared_from_this();
  const auto replacement = co_await core_.log_replacement.turn();
  const auto log = core_.log;
  const bool is_back_from_crash = log->recovery().bytes_walked > 0 && !is_in_isr(core_) && !agrees_in_;
  const bool may_be_committed = is_back_from_crash || offset < log->high_watermark();
  if (may_be_committed && core_.host.keep_remains && follows_in(leader_epoch) && core_.state.keeps_committed_records())
    co_await core_.host.keep_remains(*self, *log, offset);
  co_return co_await truncate_to(offset, leader_epoch);
}

// The recovery point is written before anything is appended: after a crash, records would otherwise be trusted that
// were written over the removed ones and not synced.
Task<Result<void>> PartitionFollower::truncate_to(Offset offset, Epoch leader_epoch) {
  const auto self = core_.partition.shared_from_this();
  const auto turn = co_await core_.changes.turn();
  if (!follows_in(leader_epoch)) co_return ReplicaErrc::not_leader_or_follower;
  StorageWait waiting(core_.host.shard.clock().now());
  const bool stays_complete = has_all_deletions() && core_.log->high_watermark() <= offset;
  if (offset < core_.log->log_start_offset()) co_await complete_kept_log(core_.id, *core_.log, false);
  auto truncated = co_await core_.discard_from(offset, core_.log->truncator().truncate_to(offset));
  if (!truncated && storage::is_damage(truncated.error())) {
    const auto cut = co_await core_.log->gaps().cut_out_damage(offset);
    if (cut) truncated = co_await core_.discard_from(offset, core_.log->truncator().truncate_to(offset));
  }
  has_all_deletions_ = stays_complete;
  self->recopier().restore_gaps();
  if (!truncated) co_return failures_.failed(truncated.error());
  core_.state.truncated(core_.log->log_end_offset());
  core_.moved();
  core_.partition.log_moved();  // The checkpoint is written before this turn ends.
  if (*truncated > 0 && core_.host.truncated) co_await core_.host.truncated();
  co_return ok();
}

Task<Result<void>> PartitionFollower::restart_at(Offset offset, Epoch leader_epoch) {
  const auto self = core_.partition.shared_from_this();
  const auto turn = co_await core_.changes.turn();
  if (!follows_in(leader_epoch)) co_return ReplicaErrc::not_leader_or_follower;
  co_await complete_kept_log(core_.id, *core_.log, false);
  const auto emptied =
      co_await core_.discard_from(Offset{0}, core_.log->truncator().truncate_fully_and_start_at(offset));
  if (!emptied) co_return failures_.failed(emptied.error());
  co_await note_restart();
  co_return ok();
}

Task<void> PartitionFollower::note_restart() {
  core_.state.log_opened(core_.log->log_start_offset(), core_.log->log_end_offset(), core_.log->log_end_offset());
  core_.moved();
  core_.partition.log_moved();
  if (core_.host.truncated) co_await core_.host.truncated();
}

Task<Result<void>> PartitionFollower::start_after(storage::LogPrefix prefix, Epoch leader_epoch) {
  const auto self = core_.partition.shared_from_this();
  const auto turn = co_await core_.changes.turn();
  if (!follows_in(leader_epoch)) co_return ReplicaErrc::not_leader_or_follower;
  const std::uint64_t truncations = core_.log->tiering().truncations();
  const auto started = co_await core_.discard_from(Offset{0}, core_.log->truncator().start_after(std::move(prefix)));
  if (core_.log->tiering().truncations() != truncations) co_await note_restart();  // A failure may have emptied it.
  if (!started) co_return failures_.failed(started.error());
  co_return ok();
}

bool PartitionFollower::begin_rebuild(Epoch leader_epoch, Offset leader_log_start) {
  if (core_.host.remote_logs == nullptr) return false;
  if (follows_in(leader_epoch) && !is_rebuilding())
    core_.host.shard.tasks().spawn("rebuild a follower", rebuild(leader_epoch, leader_log_start));
  return true;
}

Task<void> PartitionFollower::rebuild(Epoch leader_epoch, Offset leader_log_start) {
  const auto self = core_.partition.shared_from_this();
  rebuilds_in_ = leader_epoch;
  co_await core_.host.remote_logs->rebuild_follower(*self, leader_log_start);
  if (rebuilds_in_ == leader_epoch) rebuilds_in_.reset();
}

}  // namespace muir::server
