#pragma once

#include <cstddef>
#include <vector>

#include "server/config/broker_config.h"
#include "server/coordinator/consumer_group/assignors.h"
#include "server/metadata/image/metadata_image.h"

namespace muir::server::consumer {

// The broker's settings that apply to all consumer groups.  They do not change while the broker runs.
struct ConsumerSettings {
  std::vector<Assignor> assignors;        // group.consumer.assignors: not empty, and the first one is the default.
  std::size_t group_max_size = 0;         // group.consumer.max.size
  bool allows_upgrade = false;            // group.consumer.migration.policy
  bool allows_downgrade = false;          // group.consumer.migration.policy
  Milliseconds regex_refresh_interval{};  // group.consumer.regex.refresh.interval.ms

  static ConsumerSettings from(const BrokerConfig& config);
};

// Returns whether group.coordinator.rebalance.protocols and the feature group.version enable consumer groups.
bool is_enabled(const BrokerConfig& config, const MetadataImage& image);

}  // namespace muir::server::consumer
