#include "server/replica/cleaning/log_cleaner.h"

#include <algorithm>
#include <limits>

#include "server/replica/cleaning/due_work.h"
#include "server/replica/repair/verify_log.h"
#include "server/runtime/log.h"
#include "server/runtime/metrics/shard_metrics.h"
#include "server/runtime/troubles.h"
#include "server/runtime/yield_to_loop.h"
#include "storage/log/compaction/segment_batches.h"
#include "storage/log/segment/log_encryption.h"

namespace muir::server {
namespace {

using Progress = storage::CleaningRound::Progress;

constexpr std::size_t kIoBufferBytesMin = 16 * 1024;
// Larger checkpoints are written less often, so that a round writes at most this many entries on average.
constexpr std::size_t kEntriesWrittenPerRound = 64;
constexpr std::int64_t kWaitingPauseMs = 1000;
constexpr std::chrono::milliseconds kSleepLongest = std::chrono::hours{24 * 365};  // "Never" is too much for a clock.

// What a round needs of its log.  On the log's shard.
struct Prepared {
  storage::CleanableLog log;
  std::vector<storage::AbortedTxn> aborted;
};

Task<Result<Prepared>> prepare_at_home(Partition& partition) {
  const auto log = partition.shared_log();
  if (LogRepairs* const repairs = partition.recopier().repairs()) {
    const bool is_agreed = co_await repairs->agree_on_compaction(partition);
    if (!is_agreed) co_return ReplicaErrc::policy_violation;
  }
  const auto may_write = co_await log->appender().prepare_encryption();
  if (!may_write) co_return partition.failures().failed(*log, may_write.error());
  Prepared prepared{log->compactor().cleanable(), {}};
  const auto& registration = partition.state().registration();
  prepared.log.keeps_deletions =
      registration.isr.size() < registration.replicas.size() || partition.mover().future() != nullptr;
  prepared.log.producers = log->compactor().active_producers();
  auto aborted =
      co_await log->reader().aborted_transactions(prepared.log.segments.front().base_offset, log->last_stable_offset());
  if (!aborted) co_return partition.failures().failed(*log, aborted.error());
  prepared.aborted = std::move(*aborted);
  co_return prepared;
}

Task<Result<void>> replace_at_home(Partition& partition, storage::SegmentSwap swap) {
  const auto log = partition.shared_log();
  const auto replaced = co_await log->compactor().replace_segments(std::move(swap));
  if (!replaced) co_return partition.failures().failed(*log, replaced.error());
  partition.log_moved();  // The old segments wait for their deletion.
  co_return ok();
}

Task<Result<void>> remove_replaced_files_at_home(Partition& partition) {
  const auto log = partition.shared_log();
  log->flusher().remove_deleted_files_soon();
  const auto removed = co_await log->flusher().do_chores();
  if (!removed) co_return partition.failures().failed(*log, removed.error());
  co_return ok();
}

// Returns whether a follower may be catching up on what its leader has cleaned: its active segment has gaps.  Each
// round would write the whole log again for nothing.
bool copies_compacted_records(Partition& partition) {
  const auto& registration = partition.state().registration();
  return partition.follower().follow_position() && registration.isr.size() < registration.replicas.size() &&
         partition.log().compactor().cleanable().active_base_offset() < partition.log().gaps().skips_end();
}

// Returns whether a log that is not worth cleaning now may become so although it does not change.
bool ripens_with_time(const storage::CleanableLog& log, Offset first_dirty) {
  const bool has_lag = log.config.min_compaction_lag_ms > 0 ||
                       log.config.max_compaction_lag_ms < std::numeric_limits<std::int64_t>::max();
  return has_lag && first_dirty < log.active_base_offset();
}

// Of the first batch of each dirty closed segment (KIP-354).  Blocks.
Result<std::vector<std::int64_t>> first_timestamps(storage::Disk& disk, const storage::CleanableLog& log,
                                                   Offset first_dirty) {
  std::vector<std::int64_t> timestamps;
  const auto dirty = storage::dirty_closed_segments(log, first_dirty);
  for (std::size_t i = dirty.first; i < dirty.end; ++i) {
    auto batches = storage::SegmentBatches::open(disk, log, log.segments[i], wire::kBatchHeaderBytes);
    if (!batches) return batches.error();
    const auto first = batches->next();
    if (!first) return first.error();
    if (*first) timestamps.push_back((*first)->max_timestamp);
  }
  return timestamps;
}

constexpr Instant::duration kLeaderLagMax = std::chrono::seconds(2);
constexpr Instant::duration kDamagePauseMin = std::chrono::seconds(30);
constexpr Instant::duration kDamagePauseMax = std::chrono::hours(1);

// The log's content is to blame, and will be the same tomorrow.  An invalid record is above
// max.decompressed.message.bytes.
bool is_lasting(const Error& error) {
  return error == storage::Errc::invalid_record || error == storage::Errc::corrupt_batch ||
         error == storage::Errc::corrupt_segment || error == storage::Errc::unsupported_message_format ||
         error == storage::Errc::cleaner_map_full;
}

std::string subject_of_cleaning(const storage::PartitionName& name) {
  return fmt::format("{}-{}", name.topic, name.partition.value);
}

}  // namespace

LogCleaner::LogCleaner(Shard& shard, HostedReplicas& replicas, LogManager& logs, Pool& pool,
                       std::shared_ptr<const BrokerConfig> config)
    : shard_(shard),
      replicas_(replicas),
      logs_(logs),
      pool_(pool),
      config_(std::move(config)),
      throttle_(config_->log_cleaner_io_max_bytes_per_second) {
  for (std::size_t shard = 0; shard < replicas_.shards().size(); ++shard) {
    due_for_cleaning_.emplace_back(replicas_.on(shard));
    due_for_retention_.emplace_back(replicas_.on(shard));
  }
}

void LogCleaner::start() {
  const auto wanted = static_cast<std::size_t>(std::max(config_->log_cleaner_threads, 1));
  for (; threads_ < wanted; ++threads_) tasks_.spawn("log cleaner", run(threads_));
}

// As if it had been started with these settings: it looks at once whether there is anything to do now.
void LogCleaner::set_broker_config(std::shared_ptr<const BrokerConfig> config) {
  config_ = std::move(config);
  throttle_.set_rate(config_->log_cleaner_io_max_bytes_per_second);
  if (threads_ > 0 && !is_stopping_) start();
  wake();
}

Task<void> LogCleaner::stop() {
  is_stopping_ = true;
  wake();
  co_await tasks_.close();
  if (unwritten_rounds_ > 0) co_await write_checkpoints();
}

// For `time`, or until somebody wakes it; false when it is time to stop.
Task<bool> LogCleaner::sleep(std::chrono::milliseconds time) {
  if (is_stopping_) co_return false;
  Sleep sleep(shard_.timers(), shard_.clock().now() + std::clamp(time, std::chrono::milliseconds{1}, kSleepLongest));
  sleeping_.insert(&sleep);
  co_await sleep;
  sleeping_.erase(&sleep);
  co_return !is_stopping_;
}

void LogCleaner::wake() {
  const auto sleeping = sleeping_;  // A woken one takes itself out.
  for (Sleep* const sleep : sleeping)
    if (sleeping_.contains(sleep)) sleep->wake();
}

// A thread above log.cleaner.threads, which has been lowered, sleeps.
Task<void> LogCleaner::run(std::size_t thread) {
  for (bool due = true; due; due = co_await sleep(config_->log_cleaner_backoff_ms)) {
    bool cleaned = thread < static_cast<std::size_t>(config_->log_cleaner_threads);
    while (cleaned && !is_stopping_) cleaned = co_await clean_filthiest();
    if (thread == 0 && !is_stopping_) co_await delete_old_segments();
  }
}

Task<void> LogCleaner::delete_old_segments() {
  for (std::size_t shard = 0; shard < replicas_.shards().size(); ++shard) {
    const std::unordered_set<PartitionKey> except = in_progress_;
    const auto there = [&] { return apply_due_retention_of_compacted(due_for_retention_[shard], except); };
    co_await call(*replicas_.shards()[shard], there);
  }
}

Task<std::vector<LogCleaner::Candidate>> LogCleaner::candidates_at_home(DuePartitions& due, std::int64_t soon_ms) {
  std::vector<Candidate> candidates;
  TurnBudget budget;
  for (const auto& partition : due.take(Shard::current()->clock().wall_ms())) {
    if (budget.is_spent(1)) co_await budget.next();
    storage::Log& log = partition->log();
    if (!log.config().cleanup_compact || log.is_offline()) continue;
    const TopicIdPartition& id = partition->id();
    // It would be chosen in every round and fail, and no other log would be cleaned.
    const bool lacks_key = log.encryption() != nullptr && !log.encryption()->has_key();
    if (lacks_key || copies_compacted_records(*partition)) {
      due.remind(id.key, soon_ms);
      continue;
    }
    candidates.push_back(candidate_of(*partition));
  }
  co_return candidates;
}

LogCleaner::Candidate LogCleaner::candidate_of(Partition& partition) {
  const TopicIdPartition& id = partition.id();
  storage::Log& log = partition.log();
  const storage::PartitionName name{id.topic.name, id.key.partition};
  return {id.key, LogManager::dir_of(log.directory()), name, log.compactor().cleanable(),
          log.truncator().take_lowest_truncation()};
}

Task<Result<LogCleaner::Candidate>> LogCleaner::close_segments_at_home(Partition& partition, Offset end) {
  const auto log = partition.shared_log();
  if (log->last_stable_offset() < end) co_return ReplicaErrc::request_timed_out;
  if (log->compactor().cleanable().active_base_offset() < end) {
    const auto rolled = co_await log->appender().roll();
    if (!rolled) co_return partition.failures().failed(*log, rolled.error());
    partition.log_moved();
  }
  co_return candidate_of(partition);
}

Task<bool> LogCleaner::compact_now(PartitionKey key, Offset end) {
  std::optional<Candidate> chosen;
  {
    const auto turn = co_await choosing_.turn();
    co_await load_checkpoints();
    const auto failed = uncleanable_.find(key);
    if (failed != uncleanable_.end() && shard_.clock().now() < failed->second.retry_at) co_return false;
    if (is_stopping_ || in_progress_.contains(key)) co_return false;
    const auto close = [end](Partition& partition) { return close_segments_at_home(partition, end); };
    auto candidate = co_await replicas_.on_partition(key, close);
    if (!candidate) co_return false;
    hosted_[candidate->dir].insert(candidate->name);
    if (candidate->truncated_to) checkpoints_.truncate(candidate->dir, candidate->name, *candidate->truncated_to);
    candidate->log.config.min_compaction_lag_ms = 0;
    co_await judge(*candidate);
    if (candidate->offsets.first_dirty < end) {
      if (candidate->dirt.first_uncleanable < end) co_return false;
      in_progress_.insert(key);
      chosen = std::move(*candidate);
    }
  }
  if (chosen) {
    const Candidate before = *chosen;
    const bool is_cleaned = co_await clean(std::move(*chosen));
    in_progress_.erase(key);
    if (!is_cleaned || checkpoints_.find(before.dir, before.name, key.topic_id) < end) co_return false;
  }
  const auto removed = co_await replicas_.on_partition(key, remove_replaced_files_at_home);
  co_return removed.has_value();
}

// Returns the compacted logs that have changed since the last call, or were passed to examine_again().
Task<std::vector<LogCleaner::Candidate>> LogCleaner::collect() {
  std::vector<Candidate> all;
  for (std::size_t shard = 0; shard < replicas_.shards().size(); ++shard) {
    const auto there = [&, soon = soon_ms()] { return candidates_at_home(due_for_cleaning_[shard], soon); };
    auto some = co_await call(*replicas_.shards()[shard], there);
    std::ranges::move(some, std::back_inserter(all));
  }
  visits_ += all.size();
  co_return all;
}

// Returns when to examine a log again that only waits.  While others wait for cleaning, that is not before each round.
std::int64_t LogCleaner::soon_ms() const {
  if (queue_.empty()) return DuePartitions::kNextRound;
  return shard_.clock().wall_ms() + std::min<std::int64_t>(config_->log_cleaner_backoff_ms.count(), kWaitingPauseMs);
}

void LogCleaner::examine_again(const PartitionKey& key, std::int64_t wall_ms) {
  due_for_cleaning_[replicas_.shard_index(key)].remind(key, wall_ms);
}

Task<void> LogCleaner::judge(Candidate& candidate) {
  const std::int64_t now_ms = shard_.clock().wall_ms();
  const auto checkpoint = checkpoints_.find(candidate.dir, candidate.name, candidate.key.topic_id);
  candidate.offsets = storage::cleanable_offsets(candidate.log, checkpoint, shard_.clock().expiry_ms());
  if (candidate.offsets.checkpoint_is_wrong)
    checkpoints_.set(candidate.dir, candidate.name, candidate.key.topic_id, candidate.offsets.first_dirty);
  candidate.dirt = storage::dirtiness(candidate.log, candidate.offsets);
  const auto& config = candidate.log.config;
  if (config.max_compaction_lag_ms == std::numeric_limits<std::int64_t>::max()) co_return;
  if (candidate.dirt.cleanable_bytes == 0) co_return;
  const auto timestamps =
      co_await pool_.run([&] { return first_timestamps(logs_.disk(), candidate.log, candidate.offsets.first_dirty); });
  if (timestamps) candidate.delay_ms = storage::compaction_delay_ms(config, *timestamps, now_ms);
}

// Updates the queue, and adds the logs that are worth cleaning to `examined`.
Task<void> LogCleaner::examine_due_logs(std::unordered_map<PartitionKey, Candidate>& examined) {
  auto candidates = co_await collect();
  TurnBudget budget;
  for (Candidate& candidate : candidates) {
    if (budget.is_spent(1)) co_await budget.next();
    const PartitionKey key = candidate.key;
    const std::string& topic = candidate.name.topic;
    queue_.remove(key);
    hosted_[candidate.dir].insert(candidate.name);
    if (candidate.truncated_to) checkpoints_.truncate(candidate.dir, candidate.name, *candidate.truncated_to);
    const auto failed = uncleanable_.find(key);
    const bool is_paused = failed != uncleanable_.end() && shard_.clock().now() < failed->second.retry_at;
    if (is_paused) troubles().report(Job::compaction, subject_of_cleaning(candidate.name), "");
    if (is_paused || in_progress_.contains(key)) {
      examine_again(key, is_paused ? soon_ms() : DuePartitions::kNextRound);
      continue;
    }
    co_await judge(candidate);
    if (ripens_with_time(candidate.log, candidate.offsets.first_dirty)) examine_again(key, soon_ms());
    if (!storage::is_worth_cleaning(candidate.dirt, candidate.log.config, candidate.delay_ms)) continue;
    CleaningQueue::Entry entry{turns_.tenant_of(topic), topic, candidate.dirt.ratio()};
    if (candidate.delay_ms > 0) entry.overdue_since_ms = shard_.clock().wall_ms() - candidate.delay_ms;
    queue_.add(key, std::move(entry));
    examined.insert_or_assign(key, std::move(candidate));
  }
}

// A log that has waited in the queue is examined once more: it may be deleted, or no longer be compacted.
Task<std::optional<LogCleaner::Candidate>> LogCleaner::choose() {
  const auto turn = co_await choosing_.turn();
  co_await load_checkpoints();
  std::unordered_map<PartitionKey, Candidate> examined;
  std::optional<Candidate> filthiest;
  while (!filthiest) {
    co_await examine_due_logs(examined);
    set_level(Level::cleaner_delay_seconds, queue_.delay_ms_max(shard_.clock().wall_ms()) / 1000);
    const auto key = queue_.next(turns_, shard_.clock().now());
    if (!key) break;
    queue_.remove(*key);
    examine_again(*key);
    if (auto node = examined.extract(*key)) filthiest = std::move(node.mapped());
  }
  if (!filthiest) turns_.reset_order(shard_.clock().now());
  if (filthiest) in_progress_.insert(filthiest->key);
  set_level(Level::cleaner_dirty_percent, filthiest ? static_cast<std::int64_t>(100 * filthiest->dirt.ratio()) : 0);
  set_level(Level::cleaner_ran_at_ms, shard_.clock().wall_ms());
  co_return filthiest;
}

Task<bool> LogCleaner::clean_filthiest() {
  auto chosen = co_await choose();
  if (!chosen && unwritten_rounds_ > 0) co_await write_checkpoints();
  if (!chosen) co_return false;
  const PartitionKey key = chosen->key;
  const bool cleaned = co_await clean(std::move(*chosen));
  in_progress_.erase(key);
  co_return cleaned;
}

storage::CleanerResources LogCleaner::resources() const {
  const auto threads = static_cast<std::uint64_t>(std::max(config_->log_cleaner_threads, 1));
  const auto io_bytes = static_cast<std::size_t>(config_->log_cleaner_io_buffer_size) / threads / 2;
  return {static_cast<std::uint64_t>(config_->log_cleaner_dedupe_buffer_size) / threads,
          config_->log_cleaner_io_buffer_load_factor, std::max(io_bytes, kIoBufferBytesMin)};
}

Task<bool> LogCleaner::clean(Candidate candidate) {
  const Instant began = shard_.clock().now();
  auto prepared = co_await replicas_.on_partition(candidate.key, prepare_at_home);
  if (!prepared) {
    give_up(candidate, prepared.error());
    co_return false;
  }
  const storage::CleaningPlan plan{candidate.offsets.first_dirty, candidate.dirt.first_uncleanable,
                                   shard_.clock().wall_ms(), shard_.clock().expiry_ms()};
  storage::CleaningRound round(logs_.disk(), std::move(prepared->log), plan, std::move(prepared->aborted), resources());
  const auto done = co_await carry_out(round, candidate);
  if (!done) {
    co_await pool_.run([&] { return round.abandon(), true; });
    give_up(candidate, done.error());
    if (storage::is_damage(done.error()))
      co_await verify_log(replicas_, candidate.key, candidate.dirt.first_uncleanable, is_stopping_);
    co_return false;
  }
  if (uncleanable_.erase(candidate.key) > 0) publish_uncleanable();
  troubles().clear(Job::compaction, subject_of_cleaning(candidate.name));
  checkpoints_.set(candidate.dir, candidate.name, candidate.key.topic_id, round.end_offset());
  // A crash only repeats the rounds that are not written.
  if (++unwritten_rounds_ >= checkpoints_.size() / kEntriesWrittenPerRound) co_await write_checkpoints();
  const auto took = std::chrono::duration_cast<std::chrono::milliseconds>(shard_.clock().now() - began);
  const auto& stats = round.stats();
  const auto recopy_percent = 100 * stats.bytes_written / std::max<std::uint64_t>(stats.bytes_read, 1);
  set_level(Level::cleaner_recopy_percent, static_cast<std::int64_t>(recopy_percent));
  set_level(Level::cleaner_buffer_percent, static_cast<std::int64_t>(100 * round.map_utilization()));
  set_level(Level::cleaner_round_seconds, took.count() / 1000);
  log_info("Cleaned log", field("topic", candidate.name.topic), field("partition", candidate.name.partition.value),
           field("from", plan.first_dirty.value), field("to", round.end_offset().value),
           field("keys_read_bytes", stats.map_bytes_read), field("read_bytes", stats.bytes_read),
           field("written_bytes", stats.bytes_written), field("records_read", stats.messages_read),
           field("records_kept", stats.messages_written), field("map_used_percent", int(round.map_utilization() * 100)),
           field("ms", took.count()));
  if (stats.invalid_messages > 0)
    log_warn("Removed records without a key from a compacted log", field("topic", candidate.name.topic),
             field("partition", candidate.name.partition.value), field("records", stats.invalid_messages));
  co_return true;
}

Task<Result<void>> LogCleaner::carry_out(storage::CleaningRound& round, const Candidate& candidate) {
  for (;;) {
    if (is_stopping_) co_return storage::Errc::closed;
    std::optional<Troubles::Attempt> attempt(std::in_place, Job::compaction, subject_of_cleaning(candidate.name));
    const std::uint64_t before = round.bytes_moved();
    Result<Progress> progress = Progress::finished;
    const auto advance = [&] { progress = round.advance(throttle_.slice_bytes()); };
    const std::chrono::nanoseconds time = co_await pool_.run_for(nullptr, advance);
    turns_.count(candidate.name.topic, time, shard_.clock().now());
    if (!progress) co_return progress.error();
    if (*progress == Progress::finished) co_return ok();
    if (*progress == Progress::segment_ready) {
      const auto swapped = co_await replicas_.on_partition(
          candidate.key, [&](Partition& partition) { return replace_at_home(partition, round.ready()); });
      if (!swapped) co_return swapped.error();
      round.swapped();
    }
    attempt.reset();
    count_event(Event::cleaner_bytes, round.bytes_moved() - before);
    const auto wait = throttle_.observe(round.bytes_moved() - before, shard_.clock().now());
    if (wait > std::chrono::milliseconds{0}) {
      const bool goes_on = co_await sleep(wait);
      if (!goes_on) co_return storage::Errc::closed;
    }
  }
}

void LogCleaner::give_up(const Candidate& candidate, const Error& error) {
  if (is_stopping_) return;
  if (error == ReplicaErrc::policy_violation) {
    // The leader may not have applied the metadata of a new topic or an election yet.
    const auto [failed, is_first] = uncleanable_.try_emplace(candidate.key);
    failed->second = {candidate.dir, candidate.dirt.cleanable_bytes, kDamagePauseMin};
    failed->second.retry_at = shard_.clock().now() + (is_first ? kLeaderLagMax : kDamagePauseMin);
    if (is_first) return;
    log_warn("Not compacting a log, because its leader has not confirmed the log.cleanup.policy of this broker",
             field("topic", candidate.name.topic), field("partition", candidate.name.partition.value));
    troubles().report(Job::compaction, subject_of_cleaning(candidate.name),
                      "the leader has not confirmed log.cleanup.policy");
    return publish_uncleanable();
  }
  troubles().report(Job::compaction, subject_of_cleaning(candidate.name), error.message());
  if (!is_lasting(error)) {
    log_info("Stopped cleaning log", field("topic", candidate.name.topic),
             field("partition", candidate.name.partition.value), field("why", error.message()));
    return;
  }
  const bool is_damaged = error == storage::Errc::corrupt_batch || error == storage::Errc::corrupt_segment;
  Uncleanable& failed = uncleanable_[candidate.key];
  failed = {candidate.dir, candidate.dirt.cleanable_bytes,
            std::clamp(2 * failed.pause, kDamagePauseMin, kDamagePauseMax)};
  if (is_damaged) failed.retry_at = shard_.clock().now() + failed.pause;
  publish_uncleanable();
  log_error(is_damaged ? "Failed to clean log, which is not cleaned again until its damage is repaired"
                       : "Failed to clean log, which is not cleaned again until the next start",
            field("topic", candidate.name.topic), field("partition", candidate.name.partition.value),
            field("dir", candidate.dir), field("error", error.message()));
}

void LogCleaner::publish_uncleanable() const {
  ShardMetrics* const metrics = shard_metrics();
  if (metrics == nullptr) return;
  metrics->uncleanable.clear();
  for (const auto& [key, failed] : uncleanable_)
    metrics->uncleanable[key.topic_id].push_back({failed.dir, failed.bytes});
}

Task<void> LogCleaner::load_checkpoints() {
  if (is_loaded_) co_return;
  is_loaded_ = true;
  for (const LogManager::DirStatus& dir : logs_.dirs()) {
    if (!dir.is_online) continue;
    const auto found = co_await pool_.run([&] {
      return storage::read_offset_checkpoint(logs_.disk(), dir.path, storage::kCleanerCheckpoint).run_inline();
    });
    if (found) {
      checkpoints_.load(dir.path, *found);
    } else {
      log_warn("Ignored unreadable checkpoint", field("dir", dir.path), field("file", storage::kCleanerCheckpoint),
               field("error", found.error().message()));
    }
  }
}

Task<void> LogCleaner::drop_checkpoint(std::string dir, storage::PartitionName name) {
  const auto turn = co_await choosing_.turn();
  co_await load_checkpoints();
  hosted_[dir].erase(name);
  if (checkpoints_.erase(dir, name)) co_await write_checkpoints();
}

void LogCleaner::logs_deleted(std::vector<std::string> log_directories) {
  if (!is_stopping_) tasks_.spawn("cleaner checkpoint", drop_deleted(std::move(log_directories)));
}

// The file has no topic ids: after a restart an entry would count for a new topic of the same name.
Task<void> LogCleaner::drop_deleted(std::vector<std::string> log_directories) {
  const auto turn = co_await choosing_.turn();
  co_await load_checkpoints();
  bool has_changed = false;
  for (const std::string& directory : log_directories) {
    const std::string dir = LogManager::dir_of(directory);
    const storage::PartitionName name = LogManager::partition_of(directory);
    hosted_[dir].erase(name);
    has_changed |= checkpoints_.erase(dir, name);
  }
  if (has_changed) co_await write_checkpoints();
}

// During the start, the LogManager has logs that are not hosted yet.
Task<void> LogCleaner::write_checkpoints() {
  const auto turn = co_await writing_.turn();
  unwritten_rounds_ = 0;
  OffsetsByDir offsets = checkpoints_.to_write([this](const std::string& dir, const storage::PartitionName& name) {
    return hosted_[dir].contains(name) || logs_.knows_log(dir, name);
  });
  co_await logs_.write_checkpoint(storage::kCleanerCheckpoint, std::move(offsets));
}

}  // namespace muir::server
