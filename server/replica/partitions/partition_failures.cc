#include "server/replica/partitions/partition_failures.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "server/errors/replica_errc.h"
#include "server/replica/directories/topic_id_partition.h"
#include "server/replica/partitions/partition.h"
#include "server/runtime/log.h"
#include "server/runtime/log_rate_limiter.h"
#include "server/runtime/troubles.h"
#include "storage/encryption/errc.h"
#include "storage/log/files/errc.h"

namespace muir::server {
namespace {

// If the disks of all replicas are full, leadership must not move with each retry of a producer.
constexpr std::chrono::seconds kHandOverInterval{30};
// A preferred election can return the leadership before the next record shows that the disk is still full.
constexpr int kEarlyHandOversMax = 2;

void log_damage(const TopicIdPartition& id, const storage::CorruptBatch& where, Instant now) {
  thread_local LogRateLimiter limiter;
  if (!limiter.admits(now)) return;
  log_error("Refused to return damaged records", field("partition", id.to_string()), field("file", where.file),
            field("position", where.position), field("offset", where.offset.value),
            field("left_out", limiter.left_out()));
}

void log_unavailable_key(const TopicIdPartition& id, const Error& error, Instant now) {
  thread_local LogRateLimiter limiter;
  if (!limiter.admits(now)) return;
  log_error("Encrypted partition is unavailable", field("partition", id.to_string()), field("error", error.message()),
            field("left_out", limiter.left_out()));
}

}  // namespace

// The pull of the plug is told once: after it, the directory is offline, and with it every partition that lives there.
Error PartitionFailures::failed(const Error& error) {
  thread_local LogRateLimiter limiter;  // One for all partitions of the shard: a full disk is full for all.
  if (error == storage::Errc::disk_full && limiter.admits(core_.host.shard.clock().now())) {
    troubles().report(Job::full_disk, storage::parent_directory(core_.log->directory()), error.message());
    log_error("No space left in the log directory: records are rejected until there is space",
              field("partition", core_.id.to_string()), field("dir", core_.log->directory()),
              field("left_out", limiter.left_out()));
  }
  const bool lacks_key = storage::is_key_unavailable(error);
  if (lacks_key) log_unavailable_key(core_.id, error, core_.host.shard.clock().now());
  // A follower that cannot store the last records has no more room, and would lose those with acks=1.
  if ((error == storage::Errc::disk_full && !core_.state.has_lagging_follower()) || lacks_key) hand_over_to_others();
  if (core_.log->is_offline() && !std::exchange(has_failed_, true))
    core_.host.log_failed(core_.partition.shared_from_this(), error);
  return core_.log->is_offline() || lacks_key ? make_error_code(ReplicaErrc::kafka_storage_error) : error;
}

Error PartitionFailures::failed(const storage::Log& log, const Error& error) {
  if (&log != core_.log.get()) return make_error_code(ReplicaErrc::not_leader_or_follower);  // Retried, on the new one.
  return failed(error);
}

// A follower stays if acks=all would fail without it too.
void PartitionFailures::hand_over_to_others() {
  if (!core_.host.leave_isr || core_.stopped) return;
  if (core_.state.is_leader()) {
    const Instant now = core_.host.shard.clock().now();
    const int early = left_isr_in_ == core_.state.partition_epoch() ? 0 : kEarlyHandOversMax;
    if (core_.state.isr().committed().size() < 2 || now + early * kHandOverInterval < next_hand_over_) return;
    next_hand_over_ = std::max(now, next_hand_over_) + kHandOverInterval;
    left_isr_in_ = core_.state.partition_epoch();
  } else {
    const auto& isr = core_.state.registration().isr;
    if (std::ranges::count(isr, core_.host.replication.self) == 0 || std::ssize(isr) <= core_.min_insync_replicas)
      return;
    if (std::exchange(left_isr_in_, core_.state.partition_epoch()) == core_.state.partition_epoch()) return;
  }
  core_.host.leave_isr(core_.id);
}

// No follower can copy beyond the damage, so nothing would be committed again.
void PartitionFailures::hand_over_to_eligible_leader(Offset damaged) {
  if (!core_.host.leave_isr || !core_.host.has_only_eligible_successors || core_.stopped) return;
  if (!core_.state.is_leader() || damaged < core_.log->high_watermark()) return;
  if (core_.host.has_only_eligible_successors(core_.id.key)) core_.host.leave_isr(core_.id);
}

Task<Result<void>> PartitionFailures::recover_from_read(const storage::Log& log, Error error, bool may_repair) {
  if (!storage::is_damage(error)) co_return failed(log, error);
  const auto self = core_.partition.shared_from_this();
  const storage::CorruptBatch where = log.reader().corruption();
  if (may_repair && core_.host.repair && &log == core_.log.get() && core_.state.registration().replicas.size() > 1) {
    const bool is_repaired = co_await core_.host.repair(self);
    if (is_repaired) co_return ok();
  }
  if (LogRepairs* const repairs = self->recopier().repairs();
      !may_repair && repairs != nullptr && core_.state.registration().replicas.size() > 1)
    repairs->begin_repair(*self);
  log_damage(core_.id, where, core_.host.shard.clock().now());
  co_return failed(log, error);
}

}  // namespace muir::server
