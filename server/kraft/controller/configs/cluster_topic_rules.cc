#include "server/kraft/controller/configs/cluster_topic_rules.h"

#include <utility>

#include "server/metadata/state/system_topics.h"

namespace muir::server {

const TopicPolicy* topic_policy_for(const DecideContext& context, std::string_view topic) {
  return find_system_topic(topic) != nullptr ? nullptr : context.settings.topic_policy.get();
}

InheritedValues inherited_values(const DecideContext& context) {
  InheritedValues inherited{{}, context.settings.num_partitions, context.settings.default_replication_factor};
  for (auto& config : context.schema.effective_topic_configs({}, context.node_configs(), context.cluster_configs()))
    if (config.value) inherited.settings.emplace(std::move(config.name), std::move(*config.value));
  return inherited;
}

}  // namespace muir::server
