#include "server/replica/following/leader_fetcher.h"

#include <algorithm>
#include <vector>

#include "server/replica/following/offset_request.h"
#include "server/runtime/log.h"
#include "server/runtime/log_rate_limiter.h"
#include "server/runtime/metrics/shard_metrics.h"
#include "server/runtime/troubles.h"
#include "server/transport/silence.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

constexpr std::chrono::hours kUntilWoken{1};

// A silent connection must be replaced long before the leader removes this follower from the ISR.
std::chrono::milliseconds patience_of(const BrokerConfig& config) {
  constexpr std::chrono::milliseconds kPatienceMin{250}, kPatienceMax{2000};
  const auto limit = std::min(config.replica_lag_time_max_ms, config.broker_session_timeout_ms);
  return std::clamp<std::chrono::milliseconds>(limit / 4, kPatienceMin, kPatienceMax);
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
  settings.is_shared = config.muir_shards_share_threads;
  return settings;
}

LeaderFetcher::LeaderFetcher(NodeId leader, const ImageLiveness& cluster, NodeDialer& dialer, const Settings& settings)
    : leader_(leader),
      cluster_(cluster),
      settings_(settings),
      link_(dialer, [this] { return cluster_.address_of(leader_, settings_.listener); },
            {settings.patience, settings.timeout}),
      list_offset_([this, &shard = dialer.shard()](const TopicIdPartition& id, Epoch epoch, std::int64_t which) {
        return call(shard, [this, &id, epoch, which] { return leader_offset(id, epoch, which); });
      }) {}

void LeaderFetcher::serve(FollowedPartitions& partitions, const FollowedPartitions::Notice& notice) {
  Part& part = parts_[partitions.shard().id()];
  part.partitions = &partitions;
  part.assignment = notice.assignment;
  part.moved = notice.moved;
  has_notice_ = true;
  has_new_partition_ |= notice.has_new;
  if (notice.is_urgent && may_interrupt_ && is_worth_a_new_session()) link_.interrupt();
  if (sleeping_ != nullptr) sleeping_->wake();
}

// An interruption ends the session.  Beside many idle partitions, a few new ones wait for the response instead.  A
// leader of Muir sends it early if it has records for them.
bool LeaderFetcher::is_worth_a_new_session() const {
  constexpr std::size_t kSmallSession = 256, kResentPerNewPartition = 16;
  std::size_t moved = 0;
  for (const auto& [shard, part] : parts_) moved += part.moved;
  return session_.size() <= kSmallSession + kResentPerNewPartition * moved;
}

void LeaderFetcher::close() {
  is_closed_ = true;
  link_.close();
  if (sleeping_ != nullptr) sleeping_->wake();
}

Task<void> LeaderFetcher::update_session() {
  has_notice_ = false;
  TaskGroup updates;
  for (auto& [shard, part] : parts_)
    if (part.ended_assignment != part.assignment && part.partitions->is_due())
      updates.spawn("update a fetch session", update_session_for(part));
  co_await updates.close();
}

Task<void> LeaderFetcher::update_session_for(Part& part) {
  FollowedPartitions* const partitions = part.partitions;
  const std::uint64_t assignment = part.assignment;
  part.moved = 0;
  FollowedPartitions::Update update;
  co_await call(partitions->shard(), [partitions, &update] { return partitions->update(update); });
  if (update.has_left) part.ended_assignment = assignment;
  const auto changes = std::exchange(update.changes, {});
  part.last = std::move(update);
  TurnBudget budget;
  for (const auto& change : changes) {
    if (budget.is_spent(1)) co_await budget.next();
    if (change.second) {
      session_.want(change.first, *change.second);
      requested_[change.first] = &part;
    } else {
      session_.drop(change.first);
      requested_.erase(change.first);
    }
  }
}

Instant LeaderFetcher::end_of_next_delay(Instant now, std::chrono::milliseconds wait_max) const {
  Instant end = has_notice_ ? now : now + wait_max;
  for (const auto& [shard, part] : parts_) end = std::min(end, std::max(now, part.last.end_of_delay));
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
  has_new_partition_ &= has_notice_;
  auto received = co_await link_.call<Response>(request, std::chrono::milliseconds{request.max_wait_ms});
  may_interrupt_ = false;
  co_return std::move(received);
}

void LeaderFetcher::update_metrics() {
  ShardMetrics* const shard = shard_metrics();
  if (shard == nullptr) return;
  if (std::ranges::all_of(parts_, [](const auto& one) { return one.second.last.is_empty; }))
    return static_cast<void>(shard->fetchers.erase(leader_));
  FetcherMetrics& metrics = shard->fetchers[leader_];
  metrics.failed_partitions = 0;
  metrics.lags.clear();
  for (const auto& [id, part] : parts_) {
    metrics.failed_partitions += part.last.failed;
    metrics.lags.insert(metrics.lags.end(), part.last.lags.begin(), part.last.lags.end());
  }
}

Task<void> LeaderFetcher::fetch() {
  const Clock& clock = Shard::current()->clock();
  co_await update_session();
  const Instant now = clock.now();
  if (is_closed_) co_return;
  update_metrics();
  if (session_.size() == 0) co_return co_await wait_until(end_of_next_delay(now, kUntilWoken));
  if (!cluster_.address_of(leader_, settings_.listener)) co_return co_await wait_until(now + settings_.backoff);

  const auto received = co_await request(now);
  if (is_closed_) co_return;
  if (received && received->message.error_code == ErrorCode::NONE) {
    session_.accepted(received->message.session_id);
    if (ShardMetrics* const shard = shard_metrics()) ++shard->fetchers[leader_].fetches;
    co_return co_await take(received->message);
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

// The shards append at the same time.  They take turns for the rest, which may use the connection.
Task<void> LeaderFetcher::take(const Response& response) {
  if (response.responses.empty()) co_return;
  TurnBudget budget;
  for (const auto& topic : response.responses) {
    for (const auto& data : topic.partitions) {
      if (budget.is_spent(1)) co_await budget.next();
      const PartitionKey key{topic.topic_id, PartitionId{data.partition_index}};
      const auto requested = requested_.find(key);
      const FollowPosition* const sent = session_.sent(key);
      if (requested == requested_.end() || sent == nullptr) continue;
      if (!data.records.bytes.empty()) session_.got_records(key);
      if (ShardMetrics* const shard = shard_metrics()) shard->fetchers[leader_].bytes += data.records.bytes.size();
      const Fetched fetched{key, &data, sent->leader_epoch};
      (fetched.is_append() ? requested->second->appends : requested->second->others).push_back(fetched);
    }
  }
  const Troubles::Attempt attempt(Job::replication, "leader " + std::to_string(leader_.value));
  TaskGroup appending;
  for (auto& [shard, part] : parts_)
    if (!part.appends.empty()) appending.spawn("append", pass_on(*part.partitions, part.appends));
  co_await appending.close();
  for (auto& one : parts_)
    if (!one.second.others.empty()) co_await pass_on(*one.second.partitions, one.second.others);
}

Task<void> LeaderFetcher::pass_on(FollowedPartitions& partitions, std::vector<Fetched>& fetched) {
  const bool needs_new_session =
      co_await call(partitions.shard(), [&] { return partitions.take(fetched, list_offset_); });
  fetched.clear();
  if (needs_new_session) session_.reset();
}

Task<Result<Offset>> LeaderFetcher::leader_offset(const TopicIdPartition& id, Epoch leader_epoch, std::int64_t which) {
  const auto request = offset_request(id, settings_.self.value, leader_epoch, which);
  const auto received = co_await link_.call<wire::ListOffsetsResponse>(request, std::chrono::milliseconds{0});
  const auto offset = received ? listed_offset(received->message) : std::nullopt;
  if (!offset) co_return ReplicaErrc::request_timed_out;
  co_return *offset;
}

}  // namespace muir::server
