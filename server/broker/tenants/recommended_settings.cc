#include "server/broker/tenants/recommended_settings.h"

#include <algorithm>

#include "server/config/topic_policy.h"
#include "server/tenancy/tenant/tenant_settings.h"

namespace muir::server {
namespace {

struct RecommendedSetting {
  std::string_view key;
  std::string_view value;
  std::string_view alternative = {};  // A key that limits the same thing in another way.
};

// Retention and cleanup.policy have no rule, because Kafka Streams and Connect need unlimited and compacted topics.
constexpr RecommendedSetting kRecommendedSettings[] = {
    {"max.connections", "1000"},
    {"max.cpu.percent", "50"},
    {"max.fetch.bytes.per.second", "60000000", "max.cluster.fetch.bytes.per.second"},
    {"max.partitions", "4000"},
    {"max.produce.bytes.per.second", "20000000", "max.cluster.produce.bytes.per.second"},
    {"max.stored.bytes", "100000000000"},
    {"max.topic.mutations.per.second", "10"},
    {"max.topics", "1000"},
    {"topic.manual.assignment.enable", "false"},
    {"topic.max.compression.zstd.level", "9"},
    {"topic.max.max.message.bytes", "16777216"},
    {"topic.max.partitions", "1000"},
    {"topic.max.replication.factor", "3"},
    {"topic.max.segment.index.bytes", "52428800"},
    {"topic.max.segment.jitter.ms", "300000"},
    {"topic.min.index.interval.bytes", "1024"},
    {"topic.min.max.compaction.lag.ms", "600000"},
    {"topic.min.segment.bytes", "16777216"},
    {"topic.min.segment.index.bytes", "1048576"},
    {"topic.min.segment.ms", "600000"},
};

}  // namespace

void add_recommended_settings(std::string_view tenant, ConfigMap& settings) {
  for (const auto& [key, value, alternative] : kRecommendedSettings) {
    if (settings.contains(alternative)) continue;
    const auto [added, is_new] = settings.emplace(key, value);
    if (is_new && TopicPolicy::has_key(key) && !TenantSettings::parse(tenant, settings)) settings.erase(added);
  }
}

bool has_rule_or_limit(const ConfigMap& settings) {
  return std::ranges::any_of(settings, [](const auto& setting) {
    return setting.first.starts_with("max.") || TopicPolicy::has_key(setting.first);
  });
}

}  // namespace muir::server
