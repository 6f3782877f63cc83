#pragma once

#include <string>
#include <vector>

#include "server/cli/tiered/restore_plan.h"

namespace muir::server {

// The place of restored topics in a new cluster.  It is the same on all nodes.
struct RestoreLayout {
  std::vector<std::int32_t> replicas;  // Only the first one gets the logs, and is in sync at the start.
  Uuid metadata_topic_id;
  std::int32_t metadata_partition_count = 0;

  static RestoreLayout of(const BrokerConfig& config, const std::string& cluster_id,
                          std::vector<std::int32_t> replicas);
};

// Returns the metadata records that create the topics and __remote_log_metadata.
std::vector<OwnedBytes> restored_metadata_records(const RestorePlan& plan, const RestoreLayout& layout,
                                                  const BrokerConfig& config);

}  // namespace muir::server
