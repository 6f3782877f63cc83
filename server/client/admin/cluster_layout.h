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
};

// Reads the layout of these topics, or of all.  Creates no topic.
OperationResult<ClusterLayout> read_layout(ClusterConnection& cluster,
                                           const std::optional<std::vector<std::string>>& topics);

inline constexpr std::int64_t kLatestTimestamp = -1;
inline constexpr std::int64_t kEarliestTimestamp = -2;

struct PartitionOffsets {
  std::map<PartitionKey, std::int64_t> offsets;  // -1 if no record is as late as the timestamp.
  std::vector<OperationError> errors;            // Why the other partitions are missing.

  std::int64_t of(const PartitionKey& partition) const;  // -1 if it is missing.
};

// Asks the leaders for the first offset at or after `timestamp`.  The latest offset is the high watermark.
PartitionOffsets read_offsets(ClusterConnection& cluster, const ClusterLayout& layout,
                              const std::vector<PartitionKey>& partitions, std::int64_t timestamp);

// Appends the text of each error that `warnings` does not have yet, up to 20 warnings.
void add_warnings(boost::json::array& warnings, const std::vector<OperationError>& errors);

}  // namespace muir::server::operations
