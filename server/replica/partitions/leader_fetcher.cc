#include "server/replica/partitions/leader_fetcher.h"

#include <algorithm>
#include <vector>

#include "server/replica/partitions/offset_request.h"
#include "server/runtime/log.h"
#include "server/runtime/log_rate_limiter.h"
#include "server/runtime/metrics/shard_metrics.h"
#include "server/runtime/troubles.h"
#include "server/transport/silence.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

constexpr std::int64_t kLatest = -1, kEarliest = -2;  // Special timestamps of ListOffsets.
constexpr std::chrono::hours kUntilWoken{1};

// A new leader refuses until it has read the same metadata, which usually takes milliseconds.
constexpr std::chrono::milliseconds kFirstDelay{5};

constexpr std::chrono::milliseconds kRebuildCheckInterval{100};

// With flush.messages each append waits for a sync.  Appends that wait at the same time share it.
constexpr std::size_t kAppendsAtOnce = 512;

bool has_diverged(const wire::FetchResponse::PartitionData& data) {
  return data.diverging_epoch.epoch >= 0 || data.diverging_epoch.end_offset >= 0;
}

bool is_append(const wire::FetchResponse::PartitionData& data) {
  return data.error_code == ErrorCode::NONE && !has_diverged(data);
}

// A silent connection must be replaced long before the leader removes this follower from the ISR.
std::chrono::milliseconds patience_of(const BrokerConfig& config) {
  constexpr std::chrono::milliseconds kPatienceMin{250}, kPatienceMax{2000};
  const auto limit = std::min(config.replica_lag_time_max_ms, config.broker_session_timeout_ms);
  return std::clamp<std::chrono::milliseconds>(limit / 4, kPatienceMin, kPatienceMax);
}

// The leader has no epochs below its log start, so uncommitted records there may have diverged too.
Task<Result<void>> remove_diverged_records(Partition& partition, storage::EpochEnd leader_end, Offset leader_log_start,
                                           Epoch leader_epoch) {
  if (leader_end.end_offset == leader_log_start && partition.log().high_watermark() < leader_log_start)
    return partition.follower().restart_at(leader_log_start, leader_epoch);
  return partition.follower().truncate_diverged(leader_end, leader_epoch);
}

}  // namespace

LeaderFetcher::Settings LeaderFetcher::Settings::from(const BrokerConfig& config) {
  Settings settings;
  settings.self = config.node_id;
  settings.listener = config.inter_broker_listener_name;
  settings.wait_max = config.replica_fetch_wait_max_ms;
  settings.backoff = config.replica_fetch_backoff_ms;
  settings.timeout = config.replica_socket_timeout_ms;
  settings.setup_timeout = config.socket_connection_setup_timeout_ms;
  settings.patience = patience_of(config);
  settings.silence_max = silence_max_between_brokers(config.broker_session_timeout_ms);
  settings.bytes_min = config.replica_fetch_min_bytes;
  settings.partition_bytes_max = config.replica_fetch_max_bytes;
  settings.response_bytes_max = config.replica_fetch_response_max_bytes;
  if (config.effective().contains("replica.socket.receive.buffer.bytes"))
    settings.receive_buffer_bytes = config.replica_socket_receive_buffer_bytes;
  return settings;
}

LeaderFetcher::LeaderFetcher(NodeId leader, const ImageLiveness& cluster, NodeDialer& dialer, const Settings& settings)
    : leader_(leader),
      cluster_(cluster),
      settings_(settings),
      link_(dialer, [this] { return cluster_.address_of(leader_, settings_.listener); },
            {settings.patience, settings.timeout}) {}

// A request of an earlier leader epoch may have gone to a process or an address that no longer responds.
void LeaderFetcher::add(std::shared_ptr<Partition> partition) {
  const PartitionKey key = partition->id().key;
  // A replica that cannot append would otherwise leave and join the ISR in a loop, because each change calls this.
  const bool has_failed = failed_.contains(key);
  if (!has_failed) delayed_.erase(key);
  const bool delays_producers = !has_failed && contains(partition->state().registration().isr, settings_.self);
  const FollowPosition* const sent = session_.sent(key);
  const bool is_requested = sent != nullptr && sent->leader_epoch == partition->state().leader_epoch();
  Followed& followed = partitions_[key];
  followed.unlink();
  followed.partition = std::move(partition);
  followed.moved = &moved_;
  moved_.insert(key);
  has_new_partition_ |= !is_requested;
  if (delays_producers && !is_requested && may_interrupt_ && is_worth_a_new_session()) link_.interrupt();
  if (sleeping_ != nullptr) sleeping_->wake();
}

// An interruption ends the session.  Beside many idle partitions, a few new ones wait for the response instead.  A
// leader of Muir sends it early if it has records for them.
bool LeaderFetcher::is_worth_a_new_session() const {
  constexpr std::size_t kSmallSession = 256, kResentPerNewPartition = 16;
  return session_.size() <= kSmallSession + kResentPerNewPartition * moved_.size();
}

void LeaderFetcher::close() {
  is_closed_ = true;
  link_.close();
  if (sleeping_ != nullptr) sleeping_->wake();
}

Task<void> LeaderFetcher::update_session(Instant now) {
  for (const auto& [key, delay] : delayed_) moved_.insert(key);
  const std::set<PartitionKey> keys = std::exchange(moved_, {});
  TurnBudget budget;
  for (const PartitionKey& key : keys) {
    if (budget.is_spent(1)) co_await budget.next();
    update_session_for(key, now);
  }
  // These have moved during a pause.  The request must not have a position that a partition has left.
  if (budget.pauses() > 0)
    for (const PartitionKey& key : std::exchange(moved_, {})) update_session_for(key, now);
}

// Decides whether to fetch a partition now.  Removes it if it no longer follows this leader.
void LeaderFetcher::update_session_for(const PartitionKey& key, Instant now) {
  const auto followed = partitions_.find(key);
  if (followed == partitions_.end()) return;
  Partition& partition = *followed->second.partition;
  const auto position = partition.follower().follow_position();
  if (!position || position->leader != leader_) {
    session_.drop(key);
    delayed_.erase(key);
    lags_.erase(key);
    failed_.erase(key);
    damaged_.erase(key);
    partitions_.erase(followed);
    return;
  }
  if (!followed->second.is_linked()) partition.watch_next_move(followed->second);
  if (partition.follower().is_throttled()) moved_.insert(key);  // Other partitions use the same quota.
  const Recopy recopy = partition.recopier().check_recopy();
  if (recopy == Recopy::may_truncate) damaged_.insert(key);
  if (recopy != Recopy::none || partition.follower().must_wait_to_follow()) delay(key, settings_.backoff);
  if (partition.follower().is_rebuilding()) delayed_[key].until = now + kRebuildCheckInterval;
  const auto delayed = delayed_.find(key);
  if (delayed == delayed_.end() || delayed->second.until <= now)
    session_.want(key, {*position, partition.id().topic.view()});
  else
    session_.drop(key);
}

Instant LeaderFetcher::end_of_next_delay(Instant now, std::chrono::milliseconds wait_max) const {
  Instant end = now + wait_max;
  for (const auto& [key, delay] : delayed_)
    if (now < delay.until) end = std::min(end, delay.until);
  return end;
}

// Returns earlier if a partition is added.
Task<void> LeaderFetcher::wait_until(Instant time) {
  Sleep sleep(Shard::current()->timers(), time);
  sleeping_ = &sleep;
  co_await sleep;
  sleeping_ = nullptr;
}

Task<void> LeaderFetcher::run() {
  while (!is_closed_) co_await fetch();
  co_await link_.drain();
}

// Runs between two requests, so that no response belongs to the log as it was before.
Task<void> LeaderFetcher::discard_damaged_records() {
  const std::set<PartitionKey> keys = std::exchange(damaged_, {});
  for (const PartitionKey& key : keys) {
    const auto partition = partitions_.at(key).partition;
    moved_.insert(key);
    const auto truncated = co_await partition->recopier().truncate_for_recopy();
    if (truncated) delayed_.erase(key);
  }
}

// The request after an interrupted one does not wait and is not interrupted, so that replication always advances.
Task<NodeResult<Received<wire::FetchResponse>>> LeaderFetcher::request(Instant now) {
  const bool may_wait = !link_.was_replaced();
  const auto wait = std::chrono::ceil<std::chrono::milliseconds>(end_of_next_delay(now, settings_.wait_max) - now);
  wire::FetchRequest request;
  request.replica_state.replica_id = settings_.self.value;
  request.replica_state.replica_epoch = cluster_.own_epoch();
  request.max_wait_ms = may_wait ? static_cast<std::int32_t>(wait.count()) : 0;
  request.min_bytes = settings_.bytes_min;
  request.max_bytes = settings_.response_bytes_max;
  session_.write(settings_.partition_bytes_max, request);
  may_interrupt_ = may_wait;
  has_new_partition_ = false;
  auto received = co_await link_.call<Response>(request, std::chrono::milliseconds{request.max_wait_ms});
  may_interrupt_ = false;
  co_return std::move(received);
}

void LeaderFetcher::update_metrics(bool has_fetched) {
  ShardMetrics* const shard = shard_metrics();
  if (shard == nullptr) return;
  if (partitions_.empty()) return static_cast<void>(shard->fetchers.erase(leader_));
  FetcherMetrics& metrics = shard->fetchers[leader_];
  if (has_fetched) ++metrics.fetches;
  metrics.failed_partitions = failed_.size();
  metrics.lags.clear();
  for (const auto& [key, lag] : lags_) metrics.lags.push_back({key.topic_id, key.partition, lag});
}

Task<void> LeaderFetcher::fetch() {
  const Clock& clock = Shard::current()->clock();
  const Instant now = clock.now();
  co_await update_session(now);
  if (is_closed_) co_return;
  update_metrics(false);
  if (!damaged_.empty()) co_return co_await discard_damaged_records();
  if (session_.size() == 0) co_return co_await wait_until(end_of_next_delay(now, kUntilWoken));
  if (!cluster_.address_of(leader_, settings_.listener)) co_return co_await wait_until(now + settings_.backoff);

  const auto received = co_await request(now);
  if (is_closed_) co_return;
  if (received && received->message.error_code == ErrorCode::NONE) {
    session_.accepted(received->message.session_id);
    co_await take(received->message);
    co_return update_metrics(true);
  }
  const bool has_no_session = received && (received->message.error_code == ErrorCode::FETCH_SESSION_ID_NOT_FOUND ||
                                           received->message.error_code == ErrorCode::INVALID_FETCH_SESSION_EPOCH);
  session_.reset();
  if (has_no_session || link_.was_replaced()) co_return;
  log_info("Failed to fetch from the leader of partitions: trying again", field("leader", leader_.value),
           field("partitions", session_.size()),
           field("error", received ? std::string(wire::name(received->message.error_code)) : received.error().message));
  if (!has_new_partition_) co_await wait_until(clock.now() + settings_.backoff);
}

// Errors and truncations are handled one after another, because they use the connection or write checkpoints.
Task<void> LeaderFetcher::take(const Response& response) {
  std::vector<Fetched> appends;
  std::vector<Fetched> others;
  TurnBudget budget;
  for (const auto& topic : response.responses) {
    for (const auto& data : topic.partitions) {
      if (budget.is_spent(1)) co_await budget.next();
      const PartitionKey key{topic.topic_id, PartitionId{data.partition_index}};
      const auto followed = partitions_.find(key);
      const FollowPosition* const sent = session_.sent(key);
      if (followed == partitions_.end() || sent == nullptr) continue;
      if (!data.records.bytes.empty()) session_.got_records(key);
      if (ShardMetrics* const shard = shard_metrics()) shard->fetchers[leader_].bytes += data.records.bytes.size();
      (is_append(data) ? appends : others).push_back({followed->second.partition, &data, sent->leader_epoch});
    }
  }
  if (appends.empty() && others.empty()) co_return;
  const Troubles::Attempt attempt(Job::replication, "leader " + std::to_string(leader_.value));
  std::span<const Fetched> left = appends;
  TaskGroup appending;
  while (!left.empty() && !is_closed_ && appending.size() < kAppendsAtOnce) appending.spawn("append", take_each(left));
  co_await appending.close();
  left = others;
  co_await take_each(left);
}

// Several of these tasks may share `left`.
Task<void> LeaderFetcher::take_each(std::span<const Fetched>& left) {
  while (!left.empty() && !is_closed_) {
    const Fetched& next = left.front();
    left = left.subspan(1);
    co_await take(next);
  }
}

// Each delay in a row is twice as long as the one before, up to replica.fetch.backoff.ms.
void LeaderFetcher::delay(const PartitionKey& key, std::chrono::milliseconds length_min) {
  Delay& delay = delayed_[key];
  delay.length = std::min(std::max(2 * delay.length, length_min), settings_.backoff);
  delay.until = Shard::current()->clock().now() + delay.length;
}

Task<void> LeaderFetcher::take(const Fetched& fetched) {
  Partition* const partition = fetched.partition.get();
  const Response::PartitionData& data = *fetched.data;
  const Epoch leader_epoch = fetched.leader_epoch;
  const auto& diverging = data.diverging_epoch;
  const auto rejected_position = is_append(data) ? std::nullopt : partition->follower().follow_position();
  const Offset before = partition->log().log_end_offset();
  Result<void> taken = ok();
  if (data.error_code == ErrorCode::OFFSET_OUT_OF_RANGE) {
    taken = co_await find_range(*partition, leader_epoch);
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
      co_return delay(partition->id().key, settings_.backoff);
    taken = co_await remove_diverged_records(*partition, {Epoch{diverging.epoch}, Offset{diverging.end_offset}},
                                             Offset{data.log_start_offset}, leader_epoch);
    log_info("Truncated a replica to its leader's log", field("partition", partition->id().to_string()),
             field("from", before.value), field("to", partition->log().log_end_offset().value));
  } else {
    taken = co_await partition->follower().append_fetched(data.records.bytes, leader_epoch, Offset{data.high_watermark},
                                                          Offset{data.log_start_offset});
  }
  const PartitionKey& key = partition->id().key;
  moved_.insert(key);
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
    session_.reset();
  if (taken && has_diverged(data) && partition->log().log_start_offset().value < data.log_start_offset)
    session_.reset();
  if (taken) {
    delayed_.erase(key);
    if (failed_.erase(key) > 0) troubles().clear(Job::replication, partition->id().to_string());
  }
  if (taken || taken.error() == ReplicaErrc::not_leader_or_follower) co_return;
  failed_.insert(key);
  troubles().report(Job::replication, partition->id().to_string(), taken.error().message());
  log_error("Failed to copy records of the leader", field("partition", partition->id().to_string()),
            field("error", taken.error().message()));
  delay(key, settings_.backoff);
}

// The leader does not have the offset that this replica needs next: it lost records, or has deleted old ones.
Task<Result<void>> LeaderFetcher::find_range(Partition& partition, Epoch leader_epoch) {
  // The leader rejects an unknown epoch in the same way.  Recovery takes one from the last batch, if that is damaged.
  const auto& epochs = partition.log().leader_epochs();
  if (leader_epoch < epochs.latest_epoch() && leader_epoch == partition.state().leader_epoch()) {
    partition.recopier().copy_again_from(epochs.entries().back().start_offset);
    co_return storage::Errc::corrupt_batch;
  }
  const auto leader_end = co_await leader_offset(partition, leader_epoch, kLatest);
  if (!leader_end) co_return leader_end.error();
  const Offset own_end = partition.log().log_end_offset();
  if (*leader_end < own_end) {
    log_warn("Truncating a replica: its leader's log is shorter", field("partition", partition.id().to_string()),
             field("from", own_end.value), field("to", leader_end->value));
    co_return co_await partition.follower().give_up_from(*leader_end, leader_epoch);
  }
  const auto leader_start = co_await leader_offset(partition, leader_epoch, kEarliest);
  if (!leader_start) co_return leader_start.error();
  if (*leader_start <= own_end) co_return ok();
  log_warn("Starting a replica anew: its leader has deleted the records that it needs next",
           field("partition", partition.id().to_string()), field("from", own_end.value),
           field("to", leader_start->value));
  co_return co_await partition.follower().restart_at(*leader_start, leader_epoch);
}

Task<Result<Offset>> LeaderFetcher::leader_offset(const Partition& partition, Epoch leader_epoch, std::int64_t which) {
  const auto request = offset_request(partition.id(), settings_.self.value, leader_epoch, which);
  const auto received = co_await link_.call<wire::ListOffsetsResponse>(request, std::chrono::milliseconds{0});
  const auto offset = received ? listed_offset(received->message) : std::nullopt;
  if (!offset) co_return ReplicaErrc::request_timed_out;
  co_return *offset;
}

}  // namespace muir::server
