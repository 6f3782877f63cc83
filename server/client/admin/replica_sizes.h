#pragma once

#include <cstdint>
#include <map>

#include "server/client/connection/cluster_layout.h"
#include "server/client/status/figure.h"

namespace muir::server::operations {

// The sizes of logs, by partition and broker.
struct ReplicaSizes {
  std::map<std::pair<PartitionKey, std::int32_t>, std::int64_t> bytes;

  std::int64_t of(const PartitionKey& partition, std::int32_t broker_id) const;  // -1 if it is not known.
  Figure of_leaders(const std::string& name, const TopicLayout& topic) const;
};

enum class SizedReplicas : std::uint8_t { leaders, all };

// Reads the sizes of the topics in `layout`.  Adds a warning for each broker that does not report them.
ReplicaSizes read_replica_sizes(ClusterConnection& cluster, const ClusterLayout& layout, SizedReplicas wanted,
                                boost::json::array& warnings);

// {"topics": [{"name", "size_bytes", "is_partial"}], "warnings"}
// The size is that of the leaders' logs.  It is partial if that of a partition is missing.
JsonResult list_topic_sizes(ClusterConnection& cluster);

}  // namespace muir::server::operations
