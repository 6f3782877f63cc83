#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "server/client/status/lag_ages.h"
#include "server/kraft/quorum/quorum_description.h"
#include "server/metadata/image/metadata_image.h"
#include "server/runtime/metrics/shard_metrics.h"

// The values of one scrape.  The shards copy them, and the thread of the HTTP request turns them into text.
namespace muir::server {

struct ShardSample {
  std::string name;
  ShardMetrics metrics;
  std::chrono::nanoseconds cpu_time{};
  std::int64_t request_bytes = 0;
  std::map<std::tuple<std::string, std::string, std::string>, int> software;  // By listener, name and version.
  std::size_t fetch_sessions = 0;
  std::size_t fetch_session_partitions = 0;
  std::uint64_t fetch_session_evictions = 0;
  double idle_ratio = 1;  // Recently.
};

struct PartitionSample {
  Uuid topic_id;
  std::string topic;
  PartitionId partition;
  std::size_t shard = 0;
  NodeId leader = kNoNode;
  bool is_leader = false;
  bool is_in_sync = false;
  bool is_reassigning = false;
  bool has_late_transaction = false;
  std::int64_t replicas = 0;
  std::int64_t in_sync = 0;
  std::int64_t in_sync_min = 0;  // At most `replicas`.
  Offset log_start;
  Offset log_end;
  Offset high_watermark;
  Offset last_stable;
  std::int64_t move_lag = 0;  // In records, of the copy in another log directory.
  std::uint64_t size_bytes = 0;
  std::int64_t retention_bytes = -1;
  std::size_t segments = 0;
  std::size_t producers = 0;
  std::size_t index_memory_bytes = 0;
};

using TopicAndPartition = std::pair<std::string, std::int32_t>;

struct GroupSample {
  std::size_t members = 0;
  // By topic, with the partition.  A topic that the members subscribe to has an entry also without a commit.
  std::map<std::string, std::vector<std::pair<std::int32_t, std::int64_t>>> offsets;
};

// The first offsets and the high watermarks of the partitions of a topic.
struct TopicRanges {
  struct Range {
    std::int64_t log_start = 0;
    std::int64_t high_watermark = 0;

    std::int64_t first_unread(std::int64_t offset) const { return std::max(offset, log_start); }
    std::int64_t lag_at(std::int64_t offset) const {
      return std::max<std::int64_t>(high_watermark - first_unread(offset), 0);
    }
  };
  std::size_t partition_count = 0;
  std::map<std::int32_t, Range> known;  // Lacks the partitions whose leader did not respond.
};

struct SharePartitionSample {
  std::string group_id;
  TopicAndPartition partition;
  std::int64_t start_offset = 0;
  std::int64_t finished = 0;  // Records after the start offset that need no delivery.
};

struct BrokerSample {
  // Returns null if it is not known.
  const TopicRanges::Range* range_of(const std::string& topic, std::int32_t index) const {
    const auto of_topic = ranges.find(topic);
    if (of_topic == ranges.end()) return nullptr;
    const auto range = of_topic->second.known.find(index);
    return range == of_topic->second.known.end() ? nullptr : &range->second;
  }

  struct Dir {
    std::string path;
    bool is_online = false;
    bool is_cordoned = false;
  };
  std::vector<Dir> dirs;
  std::vector<PartitionSample> partitions;
  std::size_t offline_replicas = 0;
  std::size_t share_sessions = 0;
  std::size_t share_session_partitions = 0;
  std::map<std::string, GroupSample> groups;               // That this broker coordinates.
  std::map<std::string, TopicRanges, std::less<>> ranges;  // For the topics of the groups, by name.
  std::vector<SharePartitionSample> share_partitions;      // This broker stores their state.
  operations::LagAges lag_ages;
  std::string prefix_in_lag_ages;  // That of the tenant, if the other members have the names that its clients use.
  bool lacks_groups = false;       // A tenant's scrape has reached its limit.
};

// The state of the coordinators of a broker.
struct CoordinatorSample {
  struct Partitions {
    std::size_t active = 0, loading = 0, failed = 0;
  };
  using ByState = std::map<std::string_view, std::size_t>;  // The names are constants.

  ByEnum<CoordinatorKind, Partitions> partitions{};
  ByState classic_groups, consumer_groups, share_groups, streams_groups;
  std::size_t offsets = 0;
  std::size_t transactional_ids = 0;
  std::size_t open_transactions = 0;
  std::optional<std::int64_t> oldest_start_ms;
};

struct QuorumSample {
  QuorumDescription description;
  Offset log_end;
  bool is_active_controller = false;
  bool has_uncommitted_voters = false;
  bool ignores_static_voters = false;
  std::int16_t kraft_version = 0;
  std::map<NodeId, std::chrono::milliseconds> heartbeat_ages;  // Empty unless this is the active controller.
};

struct Sample {
  std::chrono::nanoseconds uptime{};
  std::int64_t wall_ms = 0;
  std::vector<ShardSample> shards;  // The data shards.
  ShardMetrics total;               // Sums the shards' counters, except those of listeners and fetchers.
  std::int64_t request_bytes_max = 0;

  // These are absent in a proxy.
  MetadataImagePtr image;
  std::optional<ShardSample> listener_shard;
  std::optional<ShardSample> controller_shard;
  QuorumSample quorum;
  std::optional<BrokerSample> broker;
  CoordinatorSample coordinators;
  bool is_controller = false;
  std::uint64_t unclean_elections = 0;
  std::uint64_t eligible_leader_elections = 0;
};

}  // namespace muir::server
