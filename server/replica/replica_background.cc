// What the ReplicaManager does beside following the metadata: checkpoints, retention, flushes, failed directories, and
// the clean stop.

#include <algorithm>

#include "server/replica/cleaning/due_work.h"
#include "server/replica/cleaning/log_cleaner.h"
#include "server/replica/cleaning/open_transactions.h"
#include "server/replica/follower_fetchers.h"
#include "server/replica/partitions/future_replica.h"
#include "server/replica/repair/remains_keeper.h"
#include "server/replica/replica_manager.h"
#include "server/runtime/broadcast.h"
#include "server/runtime/log.h"
#include "storage/disk/open_files.h"

namespace muir::server {
namespace {

using std::chrono::milliseconds;

// What a log's chores, flush.ms among them, wait for at most when nobody asked for them.  Apache Kafka looks at
// flush.ms every log.flush.scheduler.interval.ms, by default never; that can make it sooner here, not later.
constexpr milliseconds kChoresInterval{1000};

constexpr milliseconds kCreationRetry{5000};

// Returns how many logs a shard closes at once.  They share their syncs, and each needs a few descriptors.
std::size_t logs_closed_at_once() {
  constexpr std::size_t kLogsMin = 8, kLogsMax = 1024, kDescriptorsPerLog = 8;
  const storage::OpenFiles* const files = storage::OpenFiles::of_this_thread();
  return files == nullptr ? kLogsMin : std::clamp(files->limit() / kDescriptorsPerLog, kLogsMin, kLogsMax);
}

Task<void> close_future(std::shared_ptr<Partition> partition, std::vector<std::string>& dirty) {
  const auto future = partition->mover().future();
  if (future == nullptr) co_return;
  const auto closed = co_await future->close();
  if (closed) co_return;
  log_error("Failed to close future log", field("dir", future->log().directory()),
            field("error", closed.error().message()));
  dirty.push_back(LogManager::dir_of(future->log().directory()));
}

Task<void> do_chores_at_home(ShardReplicas& replicas) {
  TurnBudget budget;
  for (const auto& partition : replicas.take_those_with_timed_chores()) {
    if (budget.is_spent(1)) co_await budget.next();
    co_await partition->upkeep().do_chores();
  }
}

Task<void> close_those(std::vector<std::shared_ptr<Partition>>& left, std::vector<std::string>& dirty) {
  while (!left.empty()) {
    const auto partition = std::move(left.back());
    left.pop_back();
    const auto closed = co_await partition->close();
    co_await close_future(partition, dirty);
    if (closed) continue;
    log_error("Failed to close log", field("partition", partition->id().to_string()),
              field("error", closed.error().message()));
    dirty.push_back(LogManager::dir_of(partition->log().directory()));
  }
}

// Closes every log, many at once, so that they share their syncs; the directories of those that could not be.
Task<std::vector<std::string>> close_at_home(ShardReplicas& replicas, Periodic& periodic) {
  periodic.stop();
  std::vector<std::string> dirty;
  auto partitions = replicas.all();
  for (const auto& partition : partitions) partition->stop(ReplicaErrc::not_leader_or_follower);
  TaskGroup closing;
  for (std::size_t i = std::min(partitions.size(), logs_closed_at_once()); i > 0; --i)
    closing.spawn("close logs", close_those(partitions, dirty));
  co_await closing.close();
  co_return dirty;
}

Task<void> stop_leaders_at_home(ShardReplicas& replicas) {
  for (const auto& partition : replicas.all())
    if (partition->state().is_leader()) partition->stop(ReplicaErrc::not_leader_or_follower);
  co_return;
}

// A move into the failed directory or out of it.  The replica stays in `source`, but the metadata may name `target`.
struct StoppedMove {
  PartitionKey key;
  std::string source;
  std::string target;
};

Task<std::vector<StoppedMove>> take_offline_at_home(ShardReplicas& replicas, std::string dir) {
  std::vector<StoppedMove> stopped;
  for (const auto& partition : replicas.all()) {
    const auto future = partition->mover().future();
    if (LogManager::dir_of(partition->log().directory()) == dir) {
      partition->stop(ReplicaErrc::kafka_storage_error);
      replicas.mark_offline(partition->id().key);
      if (future == nullptr) continue;
      const auto closed = co_await future->close();  // The next start goes on with it.
      if (!closed) log_warn("Failed to close future log", field("dir", future->log().directory()));
      if (future->is_assigned)
        stopped.push_back({partition->id().key, dir, LogManager::dir_of(future->log().directory())});
    } else if (future != nullptr && LogManager::dir_of(future->log().directory()) == dir) {
      static_cast<void>(co_await partition->mover().give_up_future());
      if (future->is_assigned)
        stopped.push_back({partition->id().key, LogManager::dir_of(partition->log().directory()), dir});
    }
  }
  co_return stopped;
}

Task<void> await_assignment(Task<bool> assignment, std::string dir) {
  const bool is_told = co_await assignment;
  if (!is_told) log_error("Failed to report the log directory of a replica to the controller", field("dir", dir));
}

template <class Work>
Task<void> spawn_periodic(Shard& shard, Periodic& periodic, const char* name, milliseconds first, milliseconds every,
                          Work work) {
  shard.tasks().spawn(name, periodic.run(first, every, std::move(work)));
  co_return;
}

// Returns the work of a periodic task that calls `round` with its own DuePartitions.
auto on_due_partitions(ShardReplicas& replicas, Task<void> (*round)(DuePartitions&)) {
  return [due = DuePartitions(replicas), round]() mutable { return round(due); };
}

}  // namespace

void ReplicaManager::start() {
  for (std::size_t shard = 0; shard < replicas_.shards().size(); ++shard)
    shard_.tasks().spawn("start", start_on(shard));

  if (config_->log_cleaner_enable) cleaner_->start();
  Periodic& periodic = *periodic_.back();
  const auto delay = config_->log_initial_task_delay_ms;
  auto& tasks = shard_.tasks();
  tasks.spawn("high watermark checkpoint", periodic.run(config_->replica_high_watermark_checkpoint_interval_ms,
                                                        config_->replica_high_watermark_checkpoint_interval_ms,
                                                        [this] { return checkpoints_.write_high_watermarks(); }));
  tasks.spawn("recovery point and log start checkpoint",
              periodic.run(delay,
                           std::min(config_->log_flush_offset_checkpoint_interval_ms,
                                    config_->log_flush_start_offset_checkpoint_interval_ms),
                           [this] { return checkpoints_.write_log_offsets(); }));
  tasks.spawn("logs that could not be created",
              periodic.run(kCreationRetry, kCreationRetry, [this] { return create_missing_logs(); }));
  tasks.spawn("expiry of remains",
              periodic.run(kChoresInterval, kChoresInterval, [this] { return remains_->remove_expired(); }));
  tasks.spawn("removal of deleted partitions",
              periodic.run(kChoresInterval, kChoresInterval, [this] { return logs_.remove_deleted(pool_); }));
}

Task<void> ReplicaManager::start_on(std::size_t index) {
  Shard& shard = *replicas_.shards()[index];
  Periodic& periodic = *periodic_[index];
  ShardReplicas& replicas = replicas_.on(index);
  const auto delay = config_->log_initial_task_delay_ms;
  const auto retention_every = config_->log_retention_check_interval_ms;
  const auto chores_every = std::min(kChoresInterval, config_->log_flush_scheduler_interval_ms);
  const auto expiry_every = config_->producer_id_expiration_check_interval_ms;
  const auto isr_every = config_->replica_lag_time_max_ms / 2;
  co_await call(shard, [&] {
    return spawn_periodic(shard, periodic, "retention", delay, retention_every,
                          on_due_partitions(replicas, apply_due_retention));
  });
  co_await call(shard, [&] {
    return spawn_periodic(shard, periodic, "chores of logs", chores_every, chores_every,
                          [&replicas] { return do_chores_at_home(replicas); });
  });
  co_await call(shard, [&] {
    return spawn_periodic(shard, periodic, "expiry of producers", expiry_every, expiry_every,
                          on_due_partitions(replicas, expire_due_producers));
  });
  co_await call(shard, [&] {
    return spawn_periodic(shard, periodic, "shrinking of ISRs", isr_every, isr_every,
                          on_due_partitions(replicas, check_due_isrs));
  });
  if (config_->transaction_two_phase_commit_enable) co_return;  // Such a transaction has no time-out.
  const auto abort_every = std::min<milliseconds>(config_->transaction_abort_timed_out_transaction_cleanup_interval_ms,
                                                  std::chrono::hours{1});
  const OpenTransactions open(replicas, config_->transaction_max_timeout_ms + 3 * abort_every);
  co_await call(shard, [&] {
    return spawn_periodic(shard, periodic, "open transactions", abort_every, abort_every,
                          [own = open]() mutable { return own.check(); });
  });
}

Task<void> ReplicaManager::stop_leading() {
  const auto turn = co_await changes_.turn();
  for (std::size_t shard = 0; shard < replicas_.shards().size(); ++shard)
    co_await call(*replicas_.shards()[shard], [&] { return stop_leaders_at_home(replicas_.on(shard)); });
}

Task<void> ReplicaManager::stop() {
  const auto turn = co_await changes_.turn();  // An image that is being applied has not hosted all partitions yet.
  periodic_.back()->stop();
  withdrawals_.stop();
  co_await restores_.stop();
  if (restores_.has_result()) co_await host_missing_logs();  // They have to be closed too.
  topics_without_log_.clear();
  co_await cleaner_->stop();
  co_await broadcast(replicas_.shards(), [this] { return fetchers_[Shard::current()->id().value]->close(); });
  TaskGroup closing;
  for (std::size_t shard = 0; shard < replicas_.shards().size(); ++shard)
    closing.spawn("close the logs of a shard", close_on(shard));
  co_await closing.close();
  co_await checkpoints_.write_all();
}

Task<void> ReplicaManager::close_on(std::size_t shard) {
  const auto dirty =
      co_await call(*replicas_.shards()[shard], [&] { return close_at_home(replicas_.on(shard), *periodic_[shard]); });
  dirty_.insert(dirty_.end(), dirty.begin(), dirty.end());
}

Task<void> ReplicaManager::mark_clean(std::int64_t broker_epoch) { return logs_.mark_clean(broker_epoch, dirty_); }

void ReplicaManager::log_failed_at_home(const std::shared_ptr<Partition>& partition, const Error& error) {
  const std::string dir = LogManager::dir_of(partition->log().directory());
  log_error("Log went offline", field("partition", partition->id().to_string()), field("dir", dir),
            field("error", error.message()));
  Shard::current()->tasks().spawn("report a failed log directory", report_dir_failure(dir));
}

Task<void> ReplicaManager::report_dir_failure(std::string dir) {
  co_await call(shard_, [&] { return handle_dir_failure(dir); });
}

Task<void> ReplicaManager::handle_dir_failure(std::string dir) {
  const auto id = logs_.dir_id(dir);
  const auto online = logs_.online_dirs();
  if (!id || std::ranges::find(online, *id) == online.end()) co_return;  // Known.
  const auto others = logs_.dir_failed(dir);
  log_error("Took log directory offline", field("dir", dir));
  std::vector<StoppedMove> moves;
  for (std::size_t shard = 0; shard < replicas_.shards().size(); ++shard) {
    const auto stopped =
        co_await call(*replicas_.shards()[shard], [&] { return take_offline_at_home(replicas_.on(shard), dir); });
    moves.insert(moves.end(), stopped.begin(), stopped.end());
  }
  // A replica counts as empty if it leaves a directory that the controller knows to have failed.  So it returns to its
  // source before the failure of its target is reported, or not at all.
  TaskGroup returning;
  for (const StoppedMove& move : moves) {
    const auto source = logs_.dir_id(move.source);
    const auto target = logs_.dir_at(move.target);
    if (!source || !target) continue;
    if (move.target == dir) {
      returning.spawn("assign a replica", await_assignment(events_.assign_to_dir(move.key, *source), move.source));
    } else if (target->is_online) {
      events_.assigned_to_dir(move.key, *source);
    }
  }
  co_await returning.close();
  if (events_.dir_failed) events_.dir_failed(*id, !others);
}

}  // namespace muir::server
