#include "server/kraft/controller/configs/system_topic_rules.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "server/metadata/links/link_configs.h"
#include "server/metadata/state/internal_topics.h"
#include "server/metadata/state/protections.h"
#include "server/metadata/state/system_topics.h"

namespace muir::server {
namespace {

constexpr std::size_t kSystemReplicasMax = 3;

// The controller does not know the tenants, so any topic may belong to one.
bool depends_on(const SystemTopic& system, const MetadataImage& image, const TopicImage& topic) {
  if (find_system_topic(topic.name.name) != nullptr) return false;
  if (system.owner == SystemTopic::Owner::link) return find_copy(image, topic.id).has_value();
  return system.owner == SystemTopic::Owner::tenants ||
         has_topic_setting(image, topic.name.name, "remote.storage.enable");
}

// Returns 0 if no topic depends on it.
std::size_t replicas_wanted_for(const SystemTopic& system, const MetadataImage& image) {
  std::size_t wanted = 0;
  for (const auto& [id, topic] : image.topics.by_id()) {
    const PartitionRegistration* const first = topic->partition(PartitionId{0});
    if (first == nullptr || first->replicas.size() <= wanted || !depends_on(system, image, *topic)) continue;
    wanted = std::max<std::size_t>(wanted, first->is_reassigning() ? 1 : first->replicas.size());
    if (kSystemReplicasMax <= wanted) return kSystemReplicasMax;
  }
  return wanted;
}

// Adds one of `brokers`, in another rack if that is possible.  Returns nothing if all have a replica.
std::vector<std::int32_t> with_one_more_replica(const ClusterImage& cluster, const Replicas& replicas,
                                                const Replicas& brokers) {
  const Replicas candidates = without(brokers, replicas);
  if (candidates.empty()) return {};
  const auto replicas_in_rack = [&](NodeId candidate) {
    return std::ranges::count_if(replicas, [&](NodeId replica) {
      return cluster.broker(replica) != nullptr && cluster.broker(replica)->rack == cluster.broker(candidate)->rack;
    });
  };
  std::vector<std::int32_t> ids = ids_of(replicas);
  ids.push_back(std::ranges::min(candidates, {}, replicas_in_rack).value);
  return ids;
}

}  // namespace

// See link_rules.h for the topic of a link.
ApiError problem_with_system_deletion(const MetadataImage& image, const TopicImage& topic) {
  const SystemTopic* const system = find_guarded_topic(topic.name.name);
  if (system == nullptr || system->owner == SystemTopic::Owner::link) return {};
  if (system->owner == SystemTopic::Owner::tiering && replicas_wanted_for(*system, image) == 0) return {};
  return {wire::ErrorCode::POLICY_VIOLATION, fmt::format("This topic has {}, and cannot be deleted.", system->content)};
}

ApiError problem_with_system_growth(const MetadataImage& image, const TopicImage& topic) {
  const std::string& name = topic.name.name;
  // The registry protects its topic.  Without that, it is an ordinary topic, as in Kafka.
  if (name.substr(owner_prefix_of(name).size()) == kSchemasTopic && protection_of(image, name))
    return {wire::ErrorCode::INVALID_PARTITIONS,
            "This topic has the schemas of a registry, and cannot get more partitions."};
  const SystemTopic* const system = find_guarded_topic(name);
  if (system == nullptr) return {};
  return {wire::ErrorCode::INVALID_PARTITIONS,
          fmt::format("This topic has {}, and cannot get more partitions.", system->content)};
}

ApiError problem_with_system_configs(const MetadataImage& image, const ConfigChange& change) {
  const SystemTopic* const system = find_guarded_topic(change.resource.name);
  if (system == nullptr || change.resource.type != ConfigResourceType::TOPIC) return {};
  for (const auto& [key, value] : change.values) {
    const auto setting = std::ranges::find(system->settings, key, &SystemSetting::key);
    if (setting == system->settings.end() || setting->use == SystemSetting::Use::initial) continue;
    if (!value && setting->use == SystemSetting::Use::allowed) continue;
    if (value && (*value == setting->value || has_topic_setting(image, change.resource.name, key, *value))) continue;
    return {wire::ErrorCode::POLICY_VIOLATION,
            fmt::format("This topic has {}, and needs {}={}.", system->content, key, setting->value)};
  }
  return {};
}

wire::AlterPartitionReassignmentsRequest plan_system_replicas(const MetadataImage& image) {
  wire::AlterPartitionReassignmentsRequest request;
  Replicas brokers;
  for (const auto& [id, broker] : image.cluster.brokers())
    if (broker->is_active() && broker->has_uncordoned_dirs()) brokers.push_back(id);
  if (brokers.size() < 2) return request;
  for (const TopicImage* const topic : topics_with_prefix(image, "__")) {
    const SystemTopic* const system = find_guarded_topic(topic->name.name);
    if (system == nullptr) continue;
    std::optional<std::size_t> wanted;
    for (const auto& [index, partition] : topic->partitions) {
      if (kSystemReplicasMax <= partition->replicas.size() || partition->is_reassigning() || !partition->has_leader())
        continue;
      if (!wanted) wanted = replicas_wanted_for(*system, image);
      std::ranges::rotate(brokers, brokers.begin() + 1);
      auto replicas = with_one_more_replica(image.cluster, partition->replicas, brokers);
      if (replicas.empty() || *wanted < replicas.size()) continue;
      if (request.topics.empty() || request.topics.back().name != topic->name.name)
        request.topics.emplace_back().name = topic->name.name;
      request.topics.back().partitions.push_back({.partition_index = index.value, .replicas = std::move(replicas)});
    }
  }
  return request;
}

}  // namespace muir::server
