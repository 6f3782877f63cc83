#include "server/tenancy/tenant/topic_rules.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/config/config_text.h"

namespace muir::server {
namespace {

bool is_kept_from_tenants(std::string_view key, std::optional<std::string_view> value) {
  if (key == "preallocate") return to_lower(trim(value.value_or(""))) == "true";
  return key == "file.delete.delay.ms" || key == "internal.segment.bytes" ||
         key.ends_with(".replication.throttled.replicas");
}

}  // namespace

bool add_topic_defaults(const TenantSettings& settings, wire::CreateTopicsRequest::CreatableTopic& topic) {
  for (const auto& [key, value] : settings.topic_defaults) {
    if (std::ranges::count(topic.configs, key, &wire::CreateTopicsRequest::CreatableTopicConfig::name) == 0)
      topic.configs.push_back({.name = key, .value = value});
  }
  if (!topic.assignments.empty()) return false;
  if (topic.replication_factor == kUseDefault)
    topic.replication_factor = static_cast<std::int16_t>(settings.default_replication_factor.value_or(kUseDefault));
  if (topic.num_partitions == kUseDefault)
    topic.num_partitions = static_cast<std::int32_t>(settings.num_partitions.value_or(kUseDefault));
  return topic.num_partitions == kUseDefault;
}

std::optional<std::string> exceeded_topic_limit(const TenantLimits& limits, TopicCounts existing, TopicCounts more) {
  if (more.topics > 0 && limits.topics && existing.topics + more.topics > *limits.topics)
    return fmt::format("This cluster may have {} topics, and has {}.", *limits.topics, existing.topics);
  const std::int64_t partitions = existing.partitions + more.partitions;
  if (limits.partitions && partitions > *limits.partitions)
    return fmt::format("This cluster may have {} partitions, and would have {}.", *limits.partitions, partitions);
  return std::nullopt;
}

std::optional<std::string> forbidden_topic_setting(std::string_view key, std::optional<std::string_view> value) {
  if (!is_kept_from_tenants(key, value)) return std::nullopt;
  return fmt::format("Only the operator of this cluster can set {}.", key);
}

}  // namespace muir::server
