#include "server/replica/partitions/partition_upkeep.h"

#include <tuple>

#include "server/errors/replica_errc.h"
#include "server/replica/partitions/partition.h"
#include "server/replica/partitions/special_timestamp.h"
#include "server/runtime/metrics/shard_metrics.h"
#include "storage/log/files/errc.h"

namespace muir::server {

// Deletes whole segments from the front, and with them goes the log start.  A follower only takes over that of its
// leader, so its own settings and its clock cost no records.
Task<void> PartitionUpkeep::apply_retention() {
  const auto self = core_.partition.shared_from_this();
  const auto turn = co_await core_.changes.turn();
  if (core_.stopped) co_return;
  if (core_.log->config().reserves_space && core_.log->log_start_offset() > Offset{0}) {
    constexpr std::uint64_t kSegmentBytesMin = 1 << 20;  // Its segments do not roll by their age.
    const auto rolled = co_await core_.log->retention().roll_early(kSegmentBytesMin);
    if (!rolled) std::ignore = failures_.failed(rolled.error());
  }
  const auto deleted = co_await core_.log->retention().delete_old_segments(core_.state.is_leader());
  if (!deleted) std::ignore = failures_.failed(deleted.error());
  if (core_.state.log_start_offset() < core_.log->log_start_offset())
    core_.carry_out(core_.state.log_start_moved(core_.log->log_start_offset()));
}

Task<void> PartitionUpkeep::trim(std::uint64_t segment_bytes_min) {
  const auto self = core_.partition.shared_from_this();
  const auto extent = [this] {
    return std::tuple(core_.log->segment_count(), core_.log->size_bytes() - core_.log->retention().surplus_bytes(),
                      core_.log->tiering().local_start_offset());
  };
  const auto before = extent();
  {
    const auto turn = co_await core_.changes.turn();
    if (core_.stopped) co_return;
    co_await core_.log->retention().locate_log_start();
    const auto rolled = co_await core_.log->retention().roll_early(segment_bytes_min);
    if (!rolled) std::ignore = failures_.failed(rolled.error());
  }
  if (!core_.log->config().cleanup_compact) co_await apply_retention();
  if (core_.stopped || extent() == before) co_return;
  core_.partition.log_moved();
  start_if_due();
}

Task<void> PartitionUpkeep::roll_for_upload(std::int64_t age_ms, std::int64_t held_ms) {
  if (!core_.log->tiering().must_roll(age_ms, held_ms)) co_return;
  const auto self = core_.partition.shared_from_this();
  const auto turn = co_await core_.changes.turn();
  if (core_.stopped || !core_.log->tiering().must_roll(age_ms, held_ms)) co_return;
  const auto rolled = co_await core_.log->appender().roll();
  if (!rolled && rolled.error() != storage::Errc::disk_full) std::ignore = failures_.failed(rolled.error());
  core_.partition.log_moved();
  start_if_due();
}

Task<void> PartitionUpkeep::do_chores() {
  const auto self = core_.partition.shared_from_this();
  if (core_.stopped || is_doing_chores_) co_return;
  is_doing_chores_ = true;
  const auto log = core_.log;
  const Offset recovery_point = log->recovery_point();
  const Instant began = core_.host.shard.clock().now();
  const auto done = co_await log->flusher().do_chores();
  if (log->recovery_point() > recovery_point) record(Measure::log_flush, core_.host.shard.clock().now() - began);
  is_doing_chores_ = false;
  if (!done) std::ignore = failures_.failed(*log, done.error());
  core_.partition.log_moved();  // The recovery point, perhaps.
}

Task<Result<void>> PartitionUpkeep::raise_log_start(Offset offset) {
  const auto self = core_.partition.shared_from_this();
  const auto log = core_.log;
  const auto moved = co_await log->retention().increment_log_start_offset(offset);
  if (moved.error() == storage::Errc::offset_out_of_range) co_return ReplicaErrc::offset_out_of_range;
  if (!moved) co_return failures_.failed(*log, moved.error());
  core_.carry_out(core_.state.log_start_moved(core_.log->log_start_offset()));
  co_return ok();
}

Task<Result<Offset>> PartitionUpkeep::delete_records(Offset offset, Instant deadline, Instant noted_at) {
  const auto self = core_.partition.shared_from_this();
  const auto checked = core_.check(std::nullopt, true);
  if (!checked) co_return checked.error();
  const storage::LogConfig& config = core_.log->config();
  if (!core_.state.accepts_writes() || config.is_protected || (!config.cleanup_delete && config.cleanup_compact))
    co_return ReplicaErrc::policy_violation;

  const Offset wanted = offset == kHighWatermark ? core_.state.high_watermark() : offset;
  if (wanted < Offset{0}) co_return ReplicaErrc::offset_out_of_range;
  const bool is_news = core_.log->log_start_offset() < wanted;
  const bool keeps_records = !config.kept_id.is_zero();
  if (is_news && keeps_records && noted_at <= undelete_at_) co_return ReplicaErrc::request_timed_out;
  const auto raised = co_await raise_log_start(wanted);
  if (!raised) co_return raised.error();
  // Replicas that begin later lack these records, so a crash must not make this one forget that it has to keep them.
  if (is_news && keeps_records && core_.host.truncated) {
    self->log_moved();
    co_await core_.host.truncated();
  }

  for (;;) {
    if (core_.stopped) co_return *core_.stopped;
    if (!core_.state.is_leader()) co_return ReplicaErrc::not_leader_or_follower;
    if (const Offset low = core_.state.low_watermark(); wanted <= low) co_return low;
    const RaisedLevel waiting(Level::waiting_deletions);
    const bool woken = co_await core_.low_watermark_waits.wait(core_.host.shard.timers(), wanted, deadline);
    if (!woken && core_.state.low_watermark() < wanted) co_return ReplicaErrc::request_timed_out;
  }
}

}  // namespace muir::server
