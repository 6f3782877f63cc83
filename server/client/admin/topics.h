#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "server/client/connection/cluster_connection.h"

namespace muir::server::operations {

// {"topics": [{"name", "id", "is_internal", "is_system", "partition_count", "replication_factor", STATE}], "warnings"}
// STATE is "status", "under_replicated_count" and "offline_count".  Brokers keep their state in a system topic.
// The replication factor is that of the first partition.
JsonResult list_topics(ClusterConnection& cluster, bool includes_internal);

// {"name", "id", "is_internal", "replication_factor", STATE, "offset_count", "size_bytes", "configs": {KEY: VALUE},
//  "partitions": [{"partition", "status", "leader", "leader_epoch", "replicas": [ID], "isr": [ID], "offline_replicas",
//                  "start_offset", "end_offset", "size_bytes"}],
//  "warnings"}
// Sizes are those of the leaders' logs.  The end offset is the high watermark.  "configs" has the topic's own keys.
JsonResult describe_topic(ClusterConnection& cluster, const std::string& name);

struct NewTopic {
  std::string name;
  std::int32_t partition_count = -1;     // -1: the cluster's default.
  std::int16_t replication_factor = -1;  // -1: the cluster's default.
  std::map<std::string, std::string> configs;
};

// Creates a topic, and waits until its partitions have leaders.
// {"name", "id", "partition_count", "replication_factor", "warnings"}
JsonResult create_topic(ClusterConnection& cluster, const NewTopic& topic);

inline constexpr std::string_view kCoordinatorStateFinding = "coordinator-state";

// Fails for the topic of a coordinator, unless `accepted` is that finding.  The next two functions call it.
OperationResult<> check_keeps_coordinator_state(const std::string& name, std::string_view accepted);

// {"name"}
JsonResult delete_topic(ClusterConnection& cluster, const std::string& name, std::string_view accepted = {});

// Adds partitions so that the topic has `partition_count` in total, and waits until the new ones have leaders.
// {"name", "partition_count", "warnings"}
JsonResult add_partitions(ClusterConnection& cluster, const std::string& name, std::int32_t partition_count,
                          std::string_view accepted = {});

}  // namespace muir::server::operations
