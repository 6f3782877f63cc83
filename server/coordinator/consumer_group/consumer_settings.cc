#include "server/coordinator/consumer_group/consumer_settings.h"

#include <algorithm>
#include <string>

#include "server/config/files/config_text.h"

namespace muir::server::consumer {
namespace {

// The setting names an assignor or its Java class.  Other classes cannot be loaded, and are left out.
std::vector<Assignor> assignors_of(const BrokerConfig& config) {
  std::vector<Assignor> assignors;
  for (const std::string& name : split_list(*config.value("group.consumer.assignors"))) {
    auto assignor = find_assignor(name);
    if (name == "org.apache.kafka.coordinator.group.assignor.UniformAssignor") assignor = Assignor::uniform;
    if (name == "org.apache.kafka.coordinator.group.assignor.RangeAssignor") assignor = Assignor::range;
    if (assignor) assignors.push_back(*assignor);
  }
  if (assignors.empty()) assignors.push_back(Assignor::uniform);
  return assignors;
}

}  // namespace

ConsumerSettings ConsumerSettings::from(const BrokerConfig& config) {
  const std::string policy = to_lower(*config.value("group.consumer.migration.policy"));
  return {
      .assignors = assignors_of(config),
      .group_max_size = std::stoul(*config.value("group.consumer.max.size")),
      .allows_upgrade = policy == "upgrade" || policy == "bidirectional",
      .allows_downgrade = policy == "downgrade" || policy == "bidirectional",
      .regex_refresh_interval = Milliseconds(config.number("group.consumer.regex.refresh.interval.ms")),
  };
}

bool is_enabled(const BrokerConfig& config, const MetadataImage& image) {
  const auto& protocols = config.group_coordinator_rebalance_protocols;
  return std::ranges::find(protocols, "consumer") != protocols.end() &&
         image.features.level_of(kGroupVersionFeature) >= 1;
}

}  // namespace muir::server::consumer
