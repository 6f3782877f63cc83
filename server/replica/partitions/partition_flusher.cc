#include "server/replica/partitions/partition_flusher.h"

#include <chrono>
#include <tuple>

#include "server/errors/replica_errc.h"
#include "server/replica/directories/storage_wait.h"
#include "server/replica/partitions/partition.h"
#include "server/runtime/metrics/shard_metrics.h"

namespace muir::server {
namespace {

constexpr std::chrono::hours kLookAgain{1};  // Whoever waits for the disk waits as long as it takes.

}  // namespace

void PartitionFlusher::count_appended() {
  if (owes_flush_ || is_flushing_ || core_.log->flusher().flush_is_due()) {
    owes_flush_ = true;
    // Followers may have the records at once.
    if (core_.state.registration().replicas.size() > 1) return core_.moved(Move::log_end);
    core_.host.shard.at_turn_end(core_.turn_end);
  } else {
    const auto effects = core_.state.appended(core_.log->log_end_offset(), core_.host.shard.clock().now());
    core_.carry_out(effects, effects.high_watermark ? Move::any : Move::log_end);
  }
}

Task<void> PartitionFlusher::flush_appended() {
  const auto self = core_.partition.shared_from_this();
  is_flushing_ = true;
  while (owes_flush_ && !core_.stopped) {
    owes_flush_ = false;
    const Epoch leader_epoch = core_.state.leader_epoch();
    Offset end = core_.log->log_end_offset();
    const auto log = core_.log;
    const Instant began = core_.host.shard.clock().now();
    StorageWait waiting(began);
    const auto flushed = co_await log->flusher().flush();
    record(Measure::log_flush, core_.host.shard.clock().now() - began);
    if (!flushed && log != core_.log) {
      owes_flush_ = true;  // A replica that moved here meanwhile has taken over, with everything.
      continue;
    }
    if (!flushed) {
      flush_failed(flushed.error());
      break;
    }
    // A change of role has settled everything itself.
    if (core_.stopped || !core_.state.is_leader() || core_.state.leader_epoch() != leader_epoch) continue;
    if (core_.log->flusher().flush_is_due()) {
      owes_flush_ = true;
    } else {
      end = core_.log->log_end_offset();  // The rest may stay unsynced.
      owes_flush_ = false;
    }
    if (core_.state.log_end_offset() < end) core_.carry_out(core_.state.appended(end, core_.host.shard.clock().now()));
  }
  is_flushing_ = false;
}

// No append may come between, or it would count as of another epoch than it was made in.
Task<Result<void>> PartitionFlusher::settle_appended() {
  if (!owes_flush_ && !is_flushing_) co_return ok();
  owes_flush_ = false;
  const auto flushed = co_await core_.log->flusher().flush();
  if (!flushed) {
    flush_failed(flushed.error());
    co_return failures_.failed(flushed.error());
  }
  if (core_.state.log_end_offset() < core_.log->log_end_offset())
    core_.carry_out(core_.state.appended(core_.log->log_end_offset(), core_.host.shard.clock().now()));
  co_return ok();
}

Task<Result<void>> PartitionFlusher::sync_log() {
  const auto self = core_.partition.shared_from_this();
  const auto log = core_.log;
  const auto flushed = co_await log->flusher().flush();
  if (!flushed && log == core_.log) flush_failed(flushed.error());
  co_return flushed;
}

// Nothing of what waited will ever count here.
void PartitionFlusher::flush_failed(const Error& error) {
  owes_flush_ = false;
  std::ignore = failures_.failed(error);
  core_.flush_waits.wake_all();
  core_.commit_waits.wake_all();
}

Task<Result<void>> PartitionFlusher::await_flushed(Offset end) {
  const auto self = core_.partition.shared_from_this();
  for (;;) {
    if (end <= core_.state.log_end_offset()) co_return ok();
    if (core_.stopped) co_return *core_.stopped;
    if (core_.log->is_offline()) co_return ReplicaErrc::kafka_storage_error;
    if (!core_.state.is_leader()) co_return ReplicaErrc::not_leader_or_follower;
    co_await core_.flush_waits.wait(core_.host.shard.timers(), end, core_.host.shard.clock().now() + kLookAgain);
  }
}

}  // namespace muir::server
