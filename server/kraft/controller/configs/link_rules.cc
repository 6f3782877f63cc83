#include "server/kraft/controller/configs/link_rules.h"

#include <fmt/format.h>

#include "server/metadata/links/link_configs.h"
#include "server/metadata/state/state_catalog.h"

namespace muir::server {

// A tenant gets these messages too, so the first does not name the operator's link.
ApiError problem_with_linked_topic(const MetadataImage& image, const TopicImage& topic) {
  if (const auto copy = find_copy(image, topic.id); copy && has_copies_in(find_link(image, copy->link).phase)) {
    return {wire::ErrorCode::POLICY_VIOLATION,
            "The topic is a copy that a link keeps equal to its source. Change it there, or after the switch."};
  }
  if (is_marked(image, topic.id, TopicMark::drill))
    return {wire::ErrorCode::POLICY_VIOLATION, "The topic is in a drill, and becomes a copy of its source again."};
  if (!is_link_topic(topic.name.name)) return {};
  const LinkRecord link = find_link(image, topic.name.name.substr(kLinkTopicPrefix.size()));
  if (!has_copies_in(link.phase) && link.phase != LinkPhase::promoted) return {};
  return {wire::ErrorCode::POLICY_VIOLATION,
          fmt::format("The link {} needs this topic as it is. `muir link delete` removes both.", link.name)};
}

ApiError problem_with_linked_deletion(const MetadataImage& image, const TopicImage& topic) {
  const auto copy = find_copy(image, topic.id);
  if (copy && find_link(image, copy->link).phase == LinkPhase::paused) return {};
  return problem_with_linked_topic(image, topic);
}

ApiError problem_with_linked_configs(const MetadataImage& image, const ConfigChange& change) {
  if (change.resource.type != ConfigResourceType::TOPIC) return {};
  const TopicImage* const topic = image.topics.find(StoredTopicView{change.resource.name});
  const auto is_protected = [](const auto& value) { return !is_kept_in_copies(value.first); };
  if (topic == nullptr || is_link_topic(topic->name.name) || std::ranges::none_of(change.values, is_protected))
    return {};
  return problem_with_linked_topic(image, *topic);
}

bool is_kept_in_copies(std::string_view key) { return key.ends_with(".replication.throttled.replicas"); }

void write_link_configs(const MetadataImage& image, const ConfigResource& resource, const DynamicConfigs& wanted,
                        RecordBatch& records) {
  CHECK(kind_of(resource));
  const DynamicConfigs& existing = image.configs.of(resource);
  ConfigChange change{resource, {}};
  for (const auto& [key, value] : wanted)
    if (!existing.contains(key) || existing.at(key) != value) change.values.emplace_back(key, value);
  for (const auto& [key, value] : existing)
    if (!wanted.contains(key)) change.values.emplace_back(key, std::nullopt);
  write_config_records(change, records);
}

void write_topic_removal(const MetadataImage& image, const Uuid& topic_id, RecordBatch& records) {
  wire::RemoveTopicRecord record;
  record.topic_id = topic_id;
  records.add(record);
  write_link_configs(image, copy_resource(topic_id), {}, records);
  for (const TopicMark mark : {TopicMark::drill, TopicMark::closed})
    write_link_configs(image, mark_resource(topic_id, mark), {}, records);
}

}  // namespace muir::server
