#include "server/broker/tenants/tenant_deletion.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "server/metadata/links/link_record.h"
#include "server/metadata/state/deletions.h"
#include "server/metadata/state/internal_topics.h"
#include "server/metadata/state/state_catalog.h"
#include "server/tenancy/tenant/owned_topics.h"

namespace muir::server {
namespace {

// Returns what is left in the metadata and in the coordinators, in words, or an empty text.
std::string state_left_of(const TenantTable::Entry& entry, const MetadataImage& cluster) {
  if (!entry.tenant) return "valid settings";
  const std::string& prefix = entry.tenant->prefix();
  if (const auto link = unfinished_link_into(cluster, prefix)) return "the deletion of the link " + *link;
  if (const auto topics = count_topics(cluster, prefix).topics; topics > 0) return fmt::format("{} topics", topics);
  if (!deletions_with_prefix(cluster, prefix).empty()) return "the purge of its deleted topics";
  if (!names_with_configs(cluster, ConfigResourceType::GROUP, prefix).empty()) return "the settings of groups";
  if (const auto left = resources_left_of(cluster, prefix); !left.empty())
    return std::string(row_of(*kind_of(left.front())).name);
  const std::int64_t mark = sweep_mark(cluster);
  for (const StoredTopic& name : kCoordinatorTopics) {
    const TopicImage* const topic = cluster.topics.find(name.view());
    if (topic == nullptr) continue;
    for (const auto& [index, partition] : topic->partitions) {
      if (partition->leader == kNoNode) return fmt::format("a leader of {}-{}", name.name, index.value);
      const auto usage = entry.usage.find(partition->leader.value);
      if (usage == entry.usage.end() || (usage->second.swept != mark && usage->second.swept != kSweptAtAnyTime))
        return fmt::format("the groups and transactional ids on broker {}", partition->leader.value);
    }
  }
  return {};
}

bool may_have_files(const UsageFigures& report) { return report.swept == 0 || report.directories_left > 0; }

}  // namespace

std::int64_t sweep_mark(const MetadataImage& cluster) {
  std::int64_t mark = kSweptAtAnyTime + 1;
  for (const StoredTopic& name : kCoordinatorTopics) {
    if (const TopicImage* const topic = cluster.topics.find(name.view()))
      for (const auto& [index, partition] : topic->partitions) mark += partition->leader_epoch.value + 1;
  }
  return mark;
}

DeletionProgress progress_of_deletion(const TenantTable::Entry& entry, const MetadataImage& cluster) {
  if (std::string left = state_left_of(entry, cluster); !left.empty()) return {std::move(left), {}};
  std::vector<std::int32_t> stopped;
  for (const std::int32_t node_id : entry.brokers->running) {
    const UsageFigures report = entry.usage_of(node_id);
    if (may_have_files(report)) return {fmt::format("the files on broker {}", node_id), {}};
    if (report.offline_dirs > 0) stopped.push_back(node_id);
  }
  for (const std::int32_t node_id : entry.brokers->stopped) {
    const UsageFigures report = entry.usage_of(node_id);
    if (may_have_files(report) || report.offline_dirs > 0) stopped.push_back(node_id);
  }
  if (stopped.empty()) return {};
  std::ranges::sort(stopped);
  return {fmt::format("broker {} to run with all log directories", fmt::join(stopped, ", ")), stopped};
}

}  // namespace muir::server
