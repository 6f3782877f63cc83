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

  // Returns the id of any other system topic.
  Uuid id_of(std::string_view system_topic) const;
  // Returns whether a restore has created a __remote_log_metadata with this id.
  static bool is_restored(const Uuid& metadata_topic_id);

  static RestoreLayout of(const BrokerConfig& config, const std::string& cluster_id,
                          std::vector<std::int32_t> replicas);
};

// Returns the metadata records that create the topics, users, ACLs and quotas.
std::vector<OwnedBytes> restored_metadata_records(const RestorePlan& plan, const RestoreLayout& layout,
                                                  const BrokerConfig& config, const FeaturesImage& features);

}  // namespace muir::server
