#include "server/tenancy/tenant/topic_rules.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/config/config_text.h"
#include "server/config/topic_values.h"

namespace muir::server {
namespace {

bool is_kept_from_tenants(std::string_view key, std::optional<std::string_view> value) {
  if (key == "preallocate") return to_lower(trim(value.value_or(""))) == "true";
  return key == "file.delete.delay.ms" || key == "internal.segment.bytes" ||
         key.ends_with(".replication.throttled.replicas");
}

}  // namespace

ConfigResult<> check_topic_defaults(const TenantSettings& settings) {
  if (!settings.topic_policy) return {};
  const TopicPolicy& policy = *settings.topic_policy;
  auto refusal = policy.check_count(TopicPolicy::kPartitions, settings.num_partitions.value_or(kUseDefault));
  if (!refusal && settings.default_replication_factor)
    refusal = policy.check_count(TopicPolicy::kReplicationFactor, *settings.default_replication_factor);
  for (const auto& [key, value] : settings.topic_defaults)
    if (!refusal) refusal = policy.check(key, value);
  if (refusal) return invalid_config("A default of the tenant is not allowed: " + refusal->message);
  return {};
}

InheritedValues inherited_values(const BrokerConfig& broker) {
  return {topic_layers({}, broker), broker.num_partitions, broker.default_replication_factor};
}

MaybeTopicRefusal check_topic_settings(const TenantSettings& settings, const InheritedValues& inherited,
                                       std::span<const SettingChange> changes) {
  if (auto refusal = check_sizes(changes)) return refusal;
  for (const SettingChange& change : changes) {
    if (auto why = forbidden_topic_setting(change.key, change.value)) return TopicRefusal{std::move(*why)};
    if (!settings.topic_policy) continue;
    auto refusal = change.edits_list() ? settings.topic_policy->check_list_edit(change.key)
                                       : settings.topic_policy->check(change.key, change.value, inherited);
    if (refusal) return refusal;
  }
  return std::nullopt;
}

MaybeTopicRefusal apply_topic_rules(const TenantSettings& settings, const InheritedValues& inherited,
                                    wire::CreateTopicsRequest::CreatableTopic& topic) {
  if (auto refusal = check_topic_settings(settings, inherited, setting_changes(topic.configs))) return refusal;
  add_topic_defaults(settings, topic);
  if (!settings.topic_policy) return std::nullopt;
  settings.topic_policy->complete(inherited, topic);
  return settings.topic_policy->check_layout(topic);
}

void add_topic_defaults(const TenantSettings& settings, wire::CreateTopicsRequest::CreatableTopic& topic) {
  for (const auto& [key, value] : settings.topic_defaults) {
    if (std::ranges::count(topic.configs, key, &wire::CreateTopicsRequest::CreatableTopicConfig::name) == 0)
      topic.configs.push_back({.name = key, .value = value});
  }
  if (!topic.assignments.empty()) return;
  if (topic.replication_factor == kUseDefault)
    topic.replication_factor = static_cast<std::int16_t>(settings.default_replication_factor.value_or(kUseDefault));
  if (topic.num_partitions == kUseDefault)
    topic.num_partitions = static_cast<std::int32_t>(settings.num_partitions.value_or(kUseDefault));
}

std::optional<std::string> exceeded_topic_limit(const TenantLimits& limits, TopicCounts existing, TopicCounts more) {
  if (more.topics > 0 && limits.topics && existing.topics + more.topics > *limits.topics)
    return fmt::format("This cluster may have {} topics, and has {}. The limit is max.topics.", *limits.topics,
                       existing.topics);
  const std::int64_t partitions = existing.partitions + more.partitions;
  if (limits.partitions && partitions > *limits.partitions)
    return fmt::format("This cluster may have {} partitions, and would have {}. The limit is max.partitions.",
                       *limits.partitions, partitions);
  return std::nullopt;
}

std::optional<std::string> forbidden_topic_setting(std::string_view key, std::optional<std::string_view> value) {
  if (!is_kept_from_tenants(key, value)) return std::nullopt;
  return fmt::format("Only the operator of this cluster can set {}.", key);
}

}  // namespace muir::server
