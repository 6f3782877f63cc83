#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "server/coordinator/group_cluster/group_cluster.h"
#include "server/share/in_flight/delivery_rules.h"

namespace muir::server {

// The effective settings of a share group that the leaders of its partitions apply.
struct ShareGroupSettings {
  DeliveryRules rules;
  bool reads_committed = false;              // share.isolation.level
  std::string auto_offset_reset = "latest";  // share.auto.offset.reset

  // Uses the newest image of the calling shard.
  static ShareGroupSettings of(const GroupCluster& cluster, std::string_view group_id);

  // Returns the timestamp of ListOffsets that finds the first record of a new share partition.
  std::int64_t start_timestamp(std::int64_t now_ms) const;
};

}  // namespace muir::server
