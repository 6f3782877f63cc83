#include "server/replica/following/followed_partitions.h"

#include <algorithm>

#include "server/metadata/image/replicas.h"
#include "server/runtime/log.h"
#include "server/runtime/troubles.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

constexpr std::int64_t kLatest = -1, kEarliest = -2;  // Special timestamps of ListOffsets.

// A new leader refuses until it has read the same metadata, which usually takes milliseconds.
constexpr std::chrono::milliseconds kFirstDelay{5};

constexpr std::chrono::milliseconds kRebuildCheckInterval{100};

// With flush.messages each append waits for a sync.  Appends that wait at the same time share it.
constexpr std::size_t kAppendsAtOnce = 512;

// So many small responses cost a shard with its own fetcher more than the return to the shared one.
constexpr std::size_t kSmallInARow = 100;

bool has_diverged(const wire::FetchResponse::PartitionData& data) {
  return data.diverging_epoch.epoch >= 0 || data.diverging_epoch.end_offset >= 0;
}

// The leader has no epochs below its log start, so uncommitted records there may have diverged too.
Task<Result<void>> remove_diverged_records(Partition& partition, storage::EpochEnd leader_end, Offset leader_log_start,
                                           Epoch leader_epoch) {
  if (leader_end.end_offset == leader_log_start && partition.log().high_watermark() < leader_log_start)
    return partition.follower().restart_at(leader_log_start, leader_epoch);
  return partition.follower().truncate_diverged(leader_end, leader_epoch);
}

// The leader does not have the offset that this replica needs next: it lost records, or has deleted old ones.
Task<Result<void>> find_range(Partition& partition, Epoch leader_epoch,
                              const FollowedPartitions::ListOffset& list_offset) {
  // The leader rejects an unknown epoch in the same way.  Recovery takes one from the last batch, if that is damaged.
  const auto& epochs = partition.log().leader_epochs();
  if (leader_epoch < epochs.latest_epoch() && leader_epoch == partition.state().leader_epoch()) {
    partition.recopier().copy_again_from(epochs.entries().back().start_offset);
    co_return storage::Errc::corrupt_batch;
  }
  const auto leader_end = co_await list_offset(partition.id(), leader_epoch, kLatest);
  if (!leader_end) co_return leader_end.error();
  const Offset own_end = partition.log().log_end_offset();
  if (*leader_end < own_end) {
    log_warn("Truncating a replica: its leader's log is shorter", field("partition", partition.id().to_string()),
             field("from", own_end.value), field("to", leader_end->value));
    co_return co_await partition.follower().give_up_from(*leader_end, leader_epoch);
  }
  const auto leader_start = co_await list_offset(partition.id(), leader_epoch, kEarliest);
  if (!leader_start) co_return leader_start.error();
  if (*leader_start <= own_end) co_return ok();
  log_info("Starting a replica anew: its leader has deleted the records that it needs next",
           field("partition", partition.id().to_string()), field("from", own_end.value),
           field("to", leader_start->value));
  co_return co_await partition.follower().restart_at(*leader_start, leader_epoch);
}

}  // namespace

bool FollowedPartitions::Fetched::is_append() const {
  return data->error_code == ErrorCode::NONE && !has_diverged(*data);
}

// A request of an earlier leader epoch may have gone to a process or an address that no longer responds.
void FollowedPartitions::add(std::shared_ptr<Partition> partition) {
  const PartitionKey key = partition->id().key;
  // A replica that cannot append would otherwise leave and join the ISR in a loop, because each change calls this.
  const bool has_failed = failed_.contains(key);
  if (!has_failed) delayed_.erase(key);
  const bool delays_producers = !has_failed && contains(partition->state().registration().isr, host_.self);
  Followed& followed = partitions_[key];
  const bool is_new = followed.requested_epoch != partition->state().leader_epoch();
  followed.unlink();
  followed.partition = std::move(partition);
  followed.owner = this;
  note_move(key);
  host_.notify(*fetcher_, *this, {assignment_, moved_.size(), is_new, is_new && delays_producers});
}

void FollowedPartitions::note_move(const PartitionKey& key) {
  if (moved_.empty()) is_due_ = true;
  moved_.insert(key);
}

Task<void> FollowedPartitions::update(Update& update) {
  const Instant now = host_.shard.clock().now();
  Shard& fetcher = now < has_own_fetcher_until_ ? host_.shard : host_.shared_fetcher;
  if (&fetcher != fetcher_) co_return change_fetcher(fetcher, update);
  for (const auto& [key, delay] : delayed_) moved_.insert(key);
  const std::set<PartitionKey> keys = std::exchange(moved_, {});
  update.changes.reserve(keys.size());
  TurnBudget budget;
  for (const PartitionKey& key : keys) {
    if (budget.is_spent(1)) co_await budget.next();
    update.changes.emplace_back(key, wanted_of(key, now));
  }
  const bool has_damage = !damaged_.empty() && !is_closed_;
  if (has_damage) co_await discard_damaged_records();
  // These have moved during a pause.  The request must not have a position that a partition has left.
  if (has_damage || budget.pauses() > 0)
    for (const PartitionKey& key : std::exchange(moved_, {})) update.changes.emplace_back(key, wanted_of(key, now));
  for (const auto& [key, delay] : delayed_)
    if (now < delay.until) update.end_of_delay = std::min(update.end_of_delay, delay.until);
  for (const auto& [key, lag] : lags_) update.lags.push_back({key.topic_id, key.partition, lag});
  update.failed = failed_.size();
  update.is_empty = partitions_.empty();
  is_due_ = !moved_.empty() || !delayed_.empty() || fetcher_ != &host_.shared_fetcher;
}

void FollowedPartitions::change_fetcher(Shard& fetcher, Update& update) {
  for (auto& [key, followed] : partitions_) {
    update.changes.emplace_back(key, std::nullopt);
    followed.requested_epoch.reset();
    note_move(key);
  }
  update.has_left = true;
  fetcher_ = &fetcher;
  host_.notify(fetcher, *this, {++assignment_, moved_.size(), true, true});
}

// Decides whether to fetch a partition now.  Removes it if it no longer follows this leader.
std::optional<FollowerSession::Wanted> FollowedPartitions::wanted_of(const PartitionKey& key, Instant now) {
  const auto followed = partitions_.find(key);
  if (followed == partitions_.end()) return std::nullopt;
  Partition& partition = *followed->second.partition;
  const auto position = partition.follower().follow_position();
  if (!position || position->leader != host_.leader) {
    delayed_.erase(key);
    lags_.erase(key);
    failed_.erase(key);
    damaged_.erase(key);
    partitions_.erase(followed);
    return std::nullopt;
  }
  if (!followed->second.is_linked()) partition.watch_next_move(followed->second);
  if (partition.follower().is_throttled()) moved_.insert(key);  // Other partitions use the same quota.
  const Recopy recopy = partition.recopier().check_recopy();
  damaged_.erase(key);
  if (recopy == Recopy::may_truncate) damaged_.insert(key);
  if (recopy != Recopy::none || partition.follower().must_wait_to_follow()) delay(key, host_.backoff);
  if (partition.follower().is_rebuilding()) delayed_[key].until = now + kRebuildCheckInterval;
  const auto delayed = delayed_.find(key);
  followed->second.requested_epoch.reset();
  if (delayed != delayed_.end() && now < delayed->second.until) return std::nullopt;
  followed->second.requested_epoch = position->leader_epoch;
  return FollowerSession::Wanted{*position, partition.id().topic};
}

// Runs between two requests, so that no response belongs to the log as it was before.
Task<void> FollowedPartitions::discard_damaged_records() {
  const std::set<PartitionKey> keys = std::exchange(damaged_, {});
  for (const PartitionKey& key : keys) {
    const auto partition = partitions_.at(key).partition;
    moved_.insert(key);
    const auto truncated = co_await partition->recopier().truncate_for_recopy();
    if (truncated) delayed_.erase(key);
  }
}

// Errors and truncations are handled one after another, because they use the connection or write checkpoints.
Task<bool> FollowedPartitions::take(std::span<const Fetched> fetched, const ListOffset& list_offset) {
  std::size_t bytes = 0;
  for (const Fetched& one : fetched) bytes += one.data->records.bytes.size();
  if (bytes > 0) large_in_a_row_ = bytes < kLargeBytes ? 0 : std::min(large_in_a_row_ + 1, kLargeInARow);
  const Instant now = host_.shard.clock().now();
  if (kLargeBytes <= bytes && (large_in_a_row_ == kLargeInARow || now < has_own_fetcher_until_))
    has_own_fetcher_until_ = now + kOwnFetcherKept;
  if (bytes > 0) small_in_a_row_ = bytes < kLargeBytes ? small_in_a_row_ + 1 : 0;
  if (small_in_a_row_ == kSmallInARow) has_own_fetcher_until_ = {};
  const std::size_t at_once = fetched.front().is_append() ? kAppendsAtOnce : 1;
  TaskGroup taking;
  while (!fetched.empty() && !is_closed_ && taking.size() < at_once)
    taking.spawn("append", take_each(fetched, list_offset));
  co_await taking.close();
  is_due_ = true;
  co_return std::exchange(needs_new_session_, false);
}

// Several of these tasks may share `left`.
Task<void> FollowedPartitions::take_each(std::span<const Fetched>& left, const ListOffset& list_offset) {
  while (!left.empty() && !is_closed_) {
    const Fetched& next = left.front();
    left = left.subspan(1);
    co_await take_one(next, list_offset);
  }
}

// Each delay in a row is twice as long as the one before, up to replica.fetch.backoff.ms.
void FollowedPartitions::delay(const PartitionKey& key, std::chrono::milliseconds length_min) {
  Delay& delay = delayed_[key];
  delay.length = std::min(std::max(2 * delay.length, length_min), host_.backoff);
  delay.until = Shard::current()->clock().now() + delay.length;
}

Task<void> FollowedPartitions::take_one(const Fetched& fetched, const ListOffset& list_offset) {
  const auto partition = partitions_.at(fetched.key).partition;
  const auto& data = *fetched.data;
  const Epoch leader_epoch = fetched.leader_epoch;
  const auto& diverging = data.diverging_epoch;
  const auto rejected_position = fetched.is_append() ? std::nullopt : partition->follower().follow_position();
  const Offset before = partition->log().log_end_offset();
  Result<void> taken = ok();
  if (data.error_code == ErrorCode::OFFSET_OUT_OF_RANGE) {
    taken = co_await find_range(*partition, leader_epoch, list_offset);
  } else if (data.error_code == ErrorCode::OFFSET_MOVED_TO_TIERED_STORAGE) {
    if (partition->follower().begin_rebuild(leader_epoch, Offset{data.log_start_offset}))
      co_return delay(partition->id().key, kFirstDelay);
    taken = ReplicaErrc::offset_moved_to_tiered_storage;
  } else if (data.error_code != ErrorCode::NONE) {
    log_debug("The leader refused to send records", field("partition", partition->id().to_string()),
              field("error", wire::name(data.error_code)));
    co_return delay(partition->id().key, kFirstDelay);
  } else if (has_diverged(data)) {
    if (partition->follower().objects_to(Offset{diverging.end_offset}, Offset{data.high_watermark}, leader_epoch))
      co_return delay(partition->id().key, host_.backoff);
    taken = co_await remove_diverged_records(*partition, {Epoch{diverging.epoch}, Offset{diverging.end_offset}},
                                             Offset{data.log_start_offset}, leader_epoch);
    log_info("Truncated a replica to its leader's log", field("partition", partition->id().to_string()),
             field("from", before.value), field("to", partition->log().log_end_offset().value));
  } else {
    taken = co_await partition->follower().append_fetched(data.records.bytes, leader_epoch, Offset{data.high_watermark},
                                                          Offset{data.log_start_offset});
  }
  const PartitionKey& key = partition->id().key;
  note_move(key);
  lags_.erase(key);
  if (const auto lag = data.high_watermark - partition->state().log_end_offset().value; lag > 0) lags_[key] = lag;
  // The leader would reject the same position, or send the same useless batch, again at once.
  if (taken && rejected_position && rejected_position == partition->follower().follow_position())
    co_return delay(key, kFirstDelay);
  if (taken && !data.records.bytes.empty() && partition->log().log_end_offset() == before)
    co_return delay(key, kFirstDelay);
  // The session has told the high watermark and the log start together with the divergence, and would not repeat them.
  const Offset committed{data.high_watermark};
  if (taken && partition->log().high_watermark() < committed && committed <= partition->log().log_end_offset())
    needs_new_session_ = true;
  if (taken && has_diverged(data) && partition->log().log_start_offset().value < data.log_start_offset)
    needs_new_session_ = true;
  if (taken) {
    delayed_.erase(key);
    if (failed_.erase(key) > 0) troubles().clear(Job::replication, partition->id().to_string());
  }
  if (taken || taken.error() == ReplicaErrc::not_leader_or_follower) co_return;
  failed_.insert(key);
  troubles().report(Job::replication, partition->id().to_string(), taken.error().message());
  // The leader has not told its offsets.  The fetcher logs a leader that has failed.
  if (taken.error() == ReplicaErrc::request_timed_out) co_return delay(key, host_.backoff);
  log_error("Failed to copy records of the leader", field("partition", partition->id().to_string()),
            field("error", taken.error().message()));
  delay(key, host_.backoff);
}

}  // namespace muir::server
