#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "server/runtime/metrics/coordinator_event.h"
#include "server/runtime/metrics/histogram.h"
#include "wire/base/clock.h"
#include "wire/base/ids.h"
#include "wire/base/uuid.h"

namespace muir::server {

// One value for each enumerator of `Key`, whose last enumerator is kSize.
template <class Key, class Value>
struct ByEnum : std::array<Value, static_cast<std::size_t>(Key::kSize)> {
  Value& operator[](Key key) { return this->data()[static_cast<std::size_t>(key)]; }
  const Value& operator[](Key key) const { return this->data()[static_cast<std::size_t>(key)]; }
  ByEnum& operator+=(const ByEnum& other) {
    for (std::size_t i = 0; i < this->size(); ++i) this->data()[i] += other.data()[i];
    return *this;
  }
};

// Counters that only grow.  docs/reference/metrics.md describes them under the names that server/admin/metrics gives
// them.
enum class Event : std::uint8_t {
  loop_turns,
  messages_sent,
  wakeups_sent,
  replication_bytes_in,
  replication_bytes_out,
  reassignment_bytes_in,
  reassignment_bytes_out,
  batches_with_invalid_magic,
  batches_with_invalid_crc,
  batches_with_invalid_offsets,
  records_without_key,
  isr_expands,
  isr_shrinks,
  failed_isr_updates,
  expired_produces,
  expired_consumer_fetches,
  expired_follower_fetches,
  failed_verifications,
  move_steps,
  cleaner_bytes,
  controller_elections,
  metadata_snapshots_loaded,
  metadata_records_appended,
  metadata_records_fetched,
  records_accepted,
  records_released,
  records_rejected,
  records_renewed,
  share_sessions_evicted,
  kSize,
};

// Values that go up and down.
enum class Level : std::uint8_t {
  unsent_responses,
  waiting_produces,
  waiting_fetches,
  waiting_share_fetches,
  waiting_deletions,
  queued_dir_assignments,
  cleaner_recopy_percent,
  cleaner_buffer_percent,
  cleaner_round_seconds,
  cleaner_delay_seconds,
  cleaner_dirty_percent,
  cleaner_ran_at_ms,
  metadata_snapshot_bytes,
  metadata_snapshot_at_ms,
  kSize,
};

// Distributions.  Durations are in microseconds.
enum class Measure : std::uint8_t {
  log_flush,
  verification,
  controller_queue,
  controller_processing,
  metadata_batch_processing,
  metadata_batch_records,
  metadata_commit,
  metadata_election,
  share_partition_load,
  kSize,
};

enum class TopicEvent : std::uint8_t {
  bytes_in,
  bytes_out,
  bytes_rejected,
  messages_in,
  produces,
  failed_produces,
  fetches,
  failed_fetches,
  share_fetches,
  failed_share_fetches,
  acknowledgements,
  failed_acknowledgements,
  schema_violations,
  kSize,
};
using TopicMetrics = ByEnum<TopicEvent, std::uint64_t>;

enum class ChannelEvent : std::uint8_t {
  opened,
  closed,
  moved_in,  // From another shard.
  moved_out,
  logins,
  logins_without_renewal,  // The client cannot authenticate again (KIP-368).
  failed_logins,
  renewed_logins,
  failed_renewed_logins,
  expired_logins,
  blocked_ns,  // A listener waited for a connection quota.
  kSize,
};

// The connections of one listener, or those to other nodes.
struct ChannelMetrics {
  ByEnum<ChannelEvent, std::uint64_t> events{};
  Histogram sent_bytes;  // One value for each frame.
  Histogram received_bytes;
  Histogram login_renewal;
};

// Durations are in microseconds.
enum class RequestMeasure : std::uint8_t {
  total,
  local,
  remote,
  throttle,
  response_queue,
  response_send,
  bytes,
  temporary_bytes,
  request_queue,
  kSize,
};

// The requests of one API.  Kafka counts the fetches of followers apart from those of consumers.
struct RequestKind {
  std::int16_t api_key = -1;
  bool is_from_follower = false;
  auto operator<=>(const RequestKind&) const = default;
};

struct RequestMetrics {
  std::map<std::int16_t, std::uint64_t> by_version;
  std::map<std::int16_t, std::uint64_t> by_error;
  ByEnum<RequestMeasure, Histogram> measures{};

  RequestMetrics& operator+=(const RequestMetrics& other);
};

// The replication from one leader.
struct FetcherMetrics {
  struct Lag {
    Uuid topic_id;
    PartitionId partition;
    std::int64_t records = 0;
  };
  std::uint64_t fetches = 0;
  std::uint64_t bytes = 0;
  std::size_t failed_partitions = 0;
  std::vector<Lag> lags;  // Only the partitions that are behind.
};

enum class CoordinatorKind : std::uint8_t { group, transaction, share, kSize };

enum class CoordinatorLevel : std::uint8_t {
  queued_commands,
  completions,  // These three count transactions.
  markers_without_leader,
  unstored_completions,
  kSize,
};

// Durations in microseconds.
enum class CoordinatorMeasure : std::uint8_t { load, queue, processing, append, commit, share_write, kSize };

// The partitions of one coordinator.
struct CoordinatorMetrics {
  ByEnum<CoordinatorEvent, std::uint64_t> events{};
  ByEnum<CoordinatorLevel, std::int64_t> levels{};
  ByEnum<CoordinatorMeasure, Histogram> measures{};

  CoordinatorMetrics& operator+=(const CoordinatorMetrics& other);
};

enum class UpstreamEvent : std::uint8_t {
  opened,
  closed,
  requests,
  waits_begun,  // For a response.
  waits_ended,
  sent_bytes,
  received_bytes,
  unreachable,
  failed_logins,
  lost,
  timeouts,
  malformed_responses,
  kSize,
};

// The connections from one listener of a proxy to one broker.
struct UpstreamMetrics {
  ByEnum<UpstreamEvent, std::uint64_t> events{};
  Histogram response_times;  // In microseconds.

  UpstreamMetrics& operator+=(const UpstreamMetrics& other);
};

// What one shard has counted.  The code that counts finds it by shard_metrics(), as it finds the loggers.
// Owner: the admin listener; used only on its shard.
struct ShardMetrics {
  void count(const Uuid& topic_id, TopicEvent event, std::uint64_t amount = 1) {
    topics[topic_id][event] += amount;
    all_topics[event] += amount;
  }
  ChannelMetrics& listener(std::string_view name);
  // The result is never removed.  Beyond kUpstreamsMax, the new brokers of a listener share the name "other".
  UpstreamMetrics& upstream(const std::string& listener_name, const std::string& broker);
  static constexpr std::size_t kUpstreamsMax = 512;

  ByEnum<Event, std::uint64_t> events{};
  ByEnum<Level, std::int64_t> levels{};
  ByEnum<Measure, Histogram> measures{};
  std::map<RequestKind, RequestMetrics> requests;
  TopicMetrics all_topics{};  // Includes deleted topics.
  std::unordered_map<Uuid, TopicMetrics> topics;
  std::map<std::string, ChannelMetrics, std::less<>> listeners;
  ChannelMetrics outgoing;
  std::map<NodeId, FetcherMetrics> fetchers;  // By leader.

  struct Uncleanable {
    std::string dir;
    std::uint64_t bytes = 0;
  };
  std::map<Uuid, std::vector<Uncleanable>> uncleanable;  // The logs that the cleaner has given up, by topic.

  struct Quorum {
    std::string_view state = "unattached";
    NodeId vote = kNoNode;
    Epoch log_end_epoch{0};
    Epoch led_epoch = kNoEpoch;  // The last one that had a leader.
    Instant election_began{};    // Zero unless this node stands for election.
  };
  Quorum quorum;

  Instant polled_at{};  // When the event loop has last learned which sockets are ready.
  ByEnum<CoordinatorKind, CoordinatorMetrics> coordinators{};
  std::map<std::pair<std::string, std::string>, UpstreamMetrics> upstreams;  // By listener and broker address.

  static thread_local constinit inline ShardMetrics* current = nullptr;
};

// Returns the metrics of the calling shard.  Null on other threads, and if the process has no admin listener.
inline ShardMetrics* shard_metrics() { return ShardMetrics::current; }

inline CoordinatorMetrics* coordinator_metrics(CoordinatorKind kind) {
  return shard_metrics() == nullptr ? nullptr : &shard_metrics()->coordinators[kind];
}

inline std::uint64_t microseconds_of(Instant::duration time) {
  return time.count() < 0 ? 0 : static_cast<std::uint64_t>(std::chrono::ceil<std::chrono::microseconds>(time).count());
}

inline void count_event(Event event, std::uint64_t amount = 1) {
  if (ShardMetrics* const metrics = shard_metrics()) metrics->events[event] += amount;
}

inline void count_event(const Uuid& topic_id, TopicEvent event, std::uint64_t amount = 1) {
  if (ShardMetrics* const metrics = shard_metrics()) metrics->count(topic_id, event, amount);
}

inline void count_event(std::string_view listener, ChannelEvent event, std::uint64_t amount = 1) {
  if (ShardMetrics* const metrics = shard_metrics()) metrics->listener(listener).events[event] += amount;
}

// Counts for the connections to other nodes.
inline void count_event(ChannelEvent event) {
  if (ShardMetrics* const metrics = shard_metrics()) ++metrics->outgoing.events[event];
}

inline void set_level(Level level, std::int64_t value) {
  if (ShardMetrics* const metrics = shard_metrics()) metrics->levels[level] = value;
}

inline void change_level(Level level, std::int64_t change) {
  if (ShardMetrics* const metrics = shard_metrics()) metrics->levels[level] += change;
}

inline void record(Measure measure, std::uint64_t value) {
  if (ShardMetrics* const metrics = shard_metrics()) metrics->measures[measure].add(value);
}

inline void record(Measure measure, Instant::duration time) { record(measure, microseconds_of(time)); }

// Raises a level by one while it lives.  Created and destroyed on the same shard.
class RaisedLevel {
 public:
  explicit RaisedLevel(Level level) : level_(level) { change_level(level_, 1); }
  RaisedLevel(const RaisedLevel&) = delete;
  RaisedLevel& operator=(const RaisedLevel&) = delete;
  ~RaisedLevel() { change_level(level_, -1); }

 private:
  const Level level_;
};

}  // namespace muir::server
