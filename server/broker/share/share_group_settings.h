#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "server/broker/share/delivery_rules.h"
#include "server/coordinator/group/group_cluster.h"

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
