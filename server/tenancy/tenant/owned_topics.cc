#include "server/tenancy/tenant/owned_topics.h"

#include "server/tenancy/tenant/setting_changes.h"

namespace muir::server {
namespace {

template <class Visit>
void visit_configured(const MetadataImage& cluster, ConfigResourceType type, const std::string& prefix, Visit visit) {
  const auto& all = cluster.configs.all();
  for (auto at = all.lower_bound(ConfigResource{type, prefix}); at != all.end(); ++at) {
    if (at->first.type != type || !at->first.name.starts_with(prefix)) break;
    visit(at->first.name, *at->second);
  }
}

}  // namespace

TopicCounts count_topics(const MetadataImage& cluster, std::string_view prefix) {
  TopicCounts counts;
  for (const TopicImage* const topic : topics_with_prefix(cluster, prefix)) {
    ++counts.topics;
    counts.partitions += std::ssize(topic->partitions);
  }
  return counts;
}

std::int64_t count_metadata_bytes(const MetadataImage& cluster, const std::string& prefix) {
  std::int64_t bytes = 0;
  const auto add = [&](std::string_view name, const DynamicConfigs& settings) {
    bytes += bytes_of_settings(name, settings);
  };
  visit_configured(cluster, ConfigResourceType::TOPIC, prefix, add);
  visit_configured(cluster, ConfigResourceType::GROUP, prefix, add);
  return bytes;
}

std::vector<std::string_view> names_with_configs(const MetadataImage& cluster, ConfigResourceType type,
                                                 const std::string& prefix) {
  std::vector<std::string_view> names;
  visit_configured(cluster, type, prefix, [&](std::string_view name, const DynamicConfigs&) { names.push_back(name); });
  return names;
}

}  // namespace muir::server
