#include "server/tenancy/tenant/owned_topics.h"

namespace muir::server {

std::vector<const TopicImage*> topics_with_prefix(const MetadataImage& cluster, std::string_view prefix) {
  std::vector<const TopicImage*> topics;
  const auto& ids = cluster.topics.ids_by_name();
  for (auto at = ids.lower_bound(StoredTopicView(prefix)); at != ids.end() && at->first.name.starts_with(prefix); ++at)
    topics.push_back(cluster.topics.find(at->second));
  return topics;
}

TopicCounts count_topics(const MetadataImage& cluster, std::string_view prefix) {
  TopicCounts counts;
  for (const TopicImage* const topic : topics_with_prefix(cluster, prefix)) {
    ++counts.topics;
    counts.partitions += std::ssize(topic->partitions);
  }
  return counts;
}

std::vector<std::string_view> groups_with_configs(const MetadataImage& cluster, const std::string& prefix) {
  std::vector<std::string_view> groups;
  const auto& all = cluster.configs.all();
  for (auto at = all.lower_bound(ConfigResource{ConfigResourceType::GROUP, prefix}); at != all.end(); ++at) {
    if (at->first.type != ConfigResourceType::GROUP || !at->first.name.starts_with(prefix)) break;
    groups.emplace_back(at->first.name);
  }
  return groups;
}

}  // namespace muir::server
