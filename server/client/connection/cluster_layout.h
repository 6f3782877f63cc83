#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/client/connection/cluster_connection.h"
#include "wire/base/uuid.h"

namespace muir::server::operations {

using PartitionKey = std::pair<std::string, std::int32_t>;  // The topic and the index.

struct PartitionLayout {
  std::int32_t leader = -1;  // -1 if the partition is offline.
  std::int32_t leader_epoch = -1;
  std::vector<std::int32_t> replicas;  // The preferred leader is first.
  std::vector<std::int32_t> isr;       // Sorted.
  std::vector<std::int32_t> offline_replicas;

  bool is_offline() const { return leader < 0; }
  bool is_under_replicated() const { return isr.size() < replicas.size(); }
};

struct TopicLayout {
  wire::ErrorCode error_code = wire::ErrorCode::NONE;
  Uuid id;
  bool is_internal = false;
  std::map<std::int32_t, PartitionLayout> partitions;
};

// What a Metadata response says about brokers and topics.
struct ClusterLayout {
  std::map<std::int32_t, std::string> brokers;  // The address of each broker that is not fenced.
  std::int32_t controller_id = -1;
  std::map<std::string, TopicLayout> topics;

  // Returns the address for requests that change topics.
  std::string_view controller() const;
  // Fails if the topic does not exist or may not be described.
  OperationResult<const TopicLayout*> topic(const std::string& name) const;
  const PartitionLayout* find(const PartitionKey& partition) const;
  // Returns the address of each leader, by partition, or nullopt if a partition has none.
  std::optional<std::vector<std::string>> leaders_of(const TopicLayout& layout) const;
};

// Reads the layout of these topics, or of all.  Creates no topic.
OperationResult<ClusterLayout> read_layout(ClusterConnection& cluster,
                                           const std::optional<std::vector<std::string>>& topics);

// Reads the layout of these topics from one broker.  With `creates_topics`, a broker with auto.create.topics.enable
// creates those that do not exist.
ClientResult<ClusterLayout> read_layout_from(BrokerClient& broker, const std::vector<std::string>& topics,
                                             bool creates_topics = false);

struct CoordinatorLocation {
  wire::ErrorCode error_code = wire::ErrorCode::NONE;
  std::int32_t node_id = -1;
  std::string address;
};

// Requests the coordinator of a group from a bootstrap server.  The caller checks the error code.
OperationResult<CoordinatorLocation> locate_coordinator(ClusterConnection& cluster, std::string_view group_id);

inline constexpr std::int64_t kLatestTimestamp = -1;
inline constexpr std::int64_t kEarliestTimestamp = -2;
inline constexpr std::int64_t kEarliestLocalTimestamp = -4;
inline constexpr std::int64_t kLatestTieredTimestamp = -5;

struct PartitionOffsets {
  std::map<PartitionKey, std::int64_t> offsets;          // -1 if no record is as late as the timestamp.
  std::map<PartitionKey, std::int64_t> upload_waits_ms;  // For kLatestTieredTimestamp.  -1 if the broker does not tell.
  std::vector<OperationError> errors;                    // Why the other partitions are missing.

  std::int64_t of(const PartitionKey& partition) const;  // -1 if it is missing.
};

// Asks the leaders for the first offset at or after `timestamp`.  The latest offset is the high watermark.
PartitionOffsets read_offsets(ClusterConnection& cluster, const ClusterLayout& layout,
                              const std::vector<PartitionKey>& partitions, std::int64_t timestamp);

}  // namespace muir::server::operations
