#include "server/kraft/controller/configs/retention_settings.h"

#include <algorithm>

#include "server/config/files/config_text.h"
#include "server/config/topics/topic_values.h"
#include "wire/base/text.h"

namespace muir::server {
namespace {

bool enables_tiering(const DynamicConfigs& own) { return own_topic_value("remote.storage.enable", own) == "true"; }

}  // namespace

std::set<NodeId> brokers_of(const TopicImage& topic) {
  std::set<NodeId> brokers;
  for (const auto& [index, partition] : topic.partitions)
    brokers.insert(partition->replicas.begin(), partition->replicas.end());
  return brokers;
}

void RetentionSettings::apply(const ConfigChange& change, ConfigChange* undo) {
  DynamicConfigs changed = of(change.resource);
  for (const auto& [key, value] : change.values) {
    const auto former = changed.extract(key);
    if (undo != nullptr) undo->values.emplace_back(key, former ? std::optional(former.mapped()) : std::nullopt);
    if (value) changed[key] = *value;
  }
  changed_[change.resource] = std::move(changed);
  if (change.resource.type == ConfigResourceType::BROKER || change.resource.name.starts_with('@')) defaults_.clear();
}

const DynamicConfigs& RetentionSettings::of(const ConfigResource& resource) const {
  const auto found = changed_.find(resource);
  return found == changed_.end() ? context_->image().configs.of(resource) : found->second;
}

const DynamicConfigs& RetentionSettings::own(const TopicImage& topic) const {
  return of({ConfigResourceType::TOPIC, topic.name.name});
}

const DynamicConfigs& RetentionSettings::defaults(NodeId broker) const {
  if (const auto known = defaults_.find(broker); known != defaults_.end()) return known->second;
  DynamicConfigs file = of(file_defaults_resource(broker));
  for (const char* const key : {"retention.ms", "retention.bytes", "cleanup.policy"})
    if (!file.contains(key)) file[key] = context_->schema.effective_topic_config(key, {}, {}, {});
  return defaults_[broker] = overridden_defaults(std::move(file), of({ConfigResourceType::BROKER, ""}),
                                                 of({ConfigResourceType::BROKER, std::to_string(broker.value)}));
}

Retention RetentionSettings::highest(const TopicImage& topic) const {
  const DynamicConfigs& settings = own(topic);
  Retention highest{0, 0};
  for (const NodeId broker : brokers_of(topic))
    for (const DynamicConfigs* const one : {&defaults(broker), &of(former_defaults_resource(broker))})
      if (!one->empty()) highest = highest.at_least(retention_of(settings, *one));
  return highest;
}

bool RetentionSettings::is_below(const Retention& other, const TopicImage& topic) const {
  return std::ranges::any_of(brokers_of(topic),
                             [&](NodeId broker) { return retention_of(own(topic), defaults(broker)).is_below(other); });
}

bool RetentionSettings::lowers_retention(const RetentionSettings& before, const TopicImage& topic) const {
  return std::ranges::any_of(brokers_of(topic), [&](NodeId broker) {
    return retention_of(own(topic), defaults(broker))
        .is_below(retention_of(before.own(topic), before.defaults(broker)));
  });
}

bool RetentionSettings::removes_more(const RetentionSettings& before, const TopicImage& topic) const {
  const auto begins_compaction = [&](NodeId broker) {
    return is_compacted(own(topic), defaults(broker)) && !is_compacted(before.own(topic), before.defaults(broker));
  };
  return lowers_retention(before, topic) || std::ranges::any_of(brokers_of(topic), begins_compaction) ||
         (enables_tiering(before.own(topic)) && !enables_tiering(own(topic)));
}

}  // namespace muir::server
