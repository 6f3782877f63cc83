#include "server/kraft/controller/deletion_notes.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/config/config_text.h"
#include "server/kraft/controller/link_rules.h"
#include "server/kraft/quorum/metadata_batch.h"
#include "server/metadata/protections.h"
#include "server/metadata/system_topics.h"
#include "wire/base/java_integer.h"
#include "wire/base/text.h"

namespace muir::server {
namespace {

constexpr std::size_t kNoteUserBytesMax = 500;

DeletionNote note_about(const DecideContext& context, const TopicImage& topic, const std::string& user) {
  DeletionNote note{topic.id, topic.name.name, {}, user.substr(0, kNoteUserBytesMax), context.request.wall_ms};
  for (const DeletionEntry& earlier : deletions_of(context.image(), note.topic))
    note.time_ms = std::max(note.time_ms, earlier.time_ms + 1);
  note.until_ms = note.time_ms + context.settings.undelete_retention_ms;
  note.settings = context.image().configs.of({ConfigResourceType::TOPIC, note.topic});
  std::erase_if(note.settings, [](const auto& one) { return is_kept_in_copies(one.first); });
  for (const auto& [index, partition] : topic.partitions) {
    DeletionNote::Partition& kept = note.partitions.emplace_back();
    for (const NodeId node : partition->replicas) {
      if (contains(partition->isr, node) || contains(partition->elr, node)) kept.in_sync.push_back(node);
      if (!contains(partition->adding_replicas, node) || contains(kept.in_sync, node)) kept.replicas.push_back(node);
    }
    note.leader_epoch = std::max(note.leader_epoch, std::int64_t{partition->leader_epoch.value} + 1);
    note.partition_epoch = std::max(note.partition_epoch, std::int64_t{partition->partition_epoch} + 1);
  }
  return note;
}

// No limit is the largest number.
std::uint64_t retention_of(const DecideContext& context, std::string_view key, const DynamicConfigs& own,
                           const DynamicConfigs& node, const DynamicConfigs& cluster) {
  const auto value = [&](std::string_view name) {
    return context.schema.effective_topic_config(name, own, node, cluster);
  };
  if (value("cleanup.policy").find("delete") == std::string::npos) return UINT64_MAX;
  const std::int64_t limit = parse_java_integer<std::int64_t>(trim(value(key))).value_or(-1);
  return limit < 0 ? UINT64_MAX : static_cast<std::uint64_t>(limit);
}

// Compaction and the end of tiering remove records that are not kept.
enum class RecordLoss : std::uint8_t { none, by_retention, other };

RecordLoss loss_by(const DecideContext& context, const TopicImage& topic, const ConfigResource& resource,
                   const DynamicConfigs& changed) {
  const bool is_of_topic = resource.type == ConfigResourceType::TOPIC, is_of_cluster = resource.name.empty();
  const bool is_of_node = !is_of_topic && !is_of_cluster;
  const DynamicConfigs& own = context.image().configs.of({ConfigResourceType::TOPIC, topic.name.name});
  const DynamicConfigs& node = is_of_node ? context.image().configs.of(resource) : context.node_configs();
  const DynamicConfigs& cluster = context.cluster_configs();
  const DynamicConfigs& new_own = is_of_topic ? changed : own;
  const DynamicConfigs& new_node = is_of_node ? changed : node;
  const DynamicConfigs& new_cluster = is_of_cluster ? changed : cluster;
  for (const char* const key : {"retention.ms", "retention.bytes"})
    if (retention_of(context, key, new_own, new_node, new_cluster) < retention_of(context, key, own, node, cluster))
      return RecordLoss::by_retention;
  const auto gains = [&](std::string_view key, std::string_view word) {
    return to_lower(context.schema.effective_topic_config(key, own, node, cluster)).find(word) == std::string::npos &&
           to_lower(context.schema.effective_topic_config(key, new_own, new_node, new_cluster)).find(word) !=
               std::string::npos;
  };
  return gains("cleanup.policy", "compact") || gains("remote.storage.enable", "false") ? RecordLoss::other
                                                                                       : RecordLoss::none;
}

}  // namespace

void write_note(const MetadataImage& image, const DeletionNote& note, RecordBatch& records) {
  if (const auto former = find_deletion(image, note.id); former && former->topic != note.topic)
    write_link_configs(image, deletion_resource(*former), {}, records);
  write_link_configs(image, deletion_resource(note), to_configs(note), records);
  write_link_configs(image, deletion_index_resource(note.id), {{"topic", note.topic}}, records);
}

void note_deleted_topic(const DecideContext& context, const TopicImage& topic, RecordBatch& records) {
  if (context.settings.undelete_retention_ms > 0 && find_system_topic(topic.name.name) == nullptr)
    return write_note(context.image(), note_about(context, topic, context.request.sender().name), records);
  remove_note(context.image(), topic.id, records);
  write_link_configs(context.image(), origin_resource(topic.id), {}, records);
}

// The records return with the retention that they had before, and stay on the brokers' disks.
void note_deleted_records(const DecideContext& context, const TopicImage& topic, const std::string& user,
                          RecordBatch& records) {
  if (context.settings.undelete_retention_ms == 0 ||
      !needs_note_for_records(context.image(), topic, context.request.wall_ms))
    return;
  DeletionNote note = note_about(context, topic, user);
  note.source_id = std::exchange(note.id, context.new_uuid());
  for (const char* const key : {"retention.ms", "retention.bytes"})
    note.settings[key] = std::to_string(static_cast<std::int64_t>(
        retention_of(context, key, note.settings, context.node_configs(), context.cluster_configs())));
  std::erase_if(note.settings,
                [](const auto& one) { return one.first.starts_with("remote.") || one.first.starts_with("local."); });
  write_note(context.image(), note, records);
  const Uuid first_id = origin_of(context.image(), topic.id).id;
  write_link_configs(context.image(), origin_resource(note.id),
                     {{"id", (first_id.is_zero() ? topic.id : first_id).to_string()}}, records);
}

void continue_note(const DecideContext& context, DeletionNote note, RecordBatch& records) {
  const TopicImage* const source = context.image().topics.find(note.source_id);
  if (source == nullptr) return;
  const DynamicConfigs& own = context.image().configs.of({ConfigResourceType::TOPIC, source->name.name});
  const auto is_lower = [&](const char* key) {
    return retention_of(context, key, own, context.node_configs(), context.cluster_configs()) <
           retention_of(context, key, note.settings, context.node_configs(), context.cluster_configs());
  };
  if (!is_lower("retention.ms") && !is_lower("retention.bytes")) return;
  const DynamicConfigs& origin = context.image().configs.of(origin_resource(note.id));
  note.id = context.new_uuid();
  ++note.time_ms;
  write_note(context.image(), note, records);
  write_link_configs(context.image(), origin_resource(note.id), origin, records);
}

void remove_note(const MetadataImage& image, const Uuid& id, RecordBatch& records) {
  const auto note = find_deletion(image, id);
  if (!note) return;
  if (const TopicImage* const topic = image.topics.find(id)) {
    for (const auto& [index, partition] : topic->partitions)
      if (!partition->has_leader()) return;
  } else {
    write_link_configs(image, origin_resource(id), {}, records);
  }
  write_link_configs(image, deletion_resource(*note), {}, records);
  write_link_configs(image, deletion_index_resource(id), {}, records);
}

bool remove_old_notes(const DecideContext& context, RecordBatch& records) {
  constexpr std::size_t kTenantBytesMax = 2 << 20, kOperatorBytesMax = 128 << 20, kRecordsMax = 5'000;
  const std::vector<DeletionEntry> entries = deletions_with_prefix(context.image(), "");
  std::map<std::string_view, std::size_t> used;
  for (const DeletionEntry& entry : entries) used[owner_prefix_of(entry.topic)] += entry.bytes;
  for (const DeletionEntry& entry : entries) {
    const std::string_view owner = owner_prefix_of(entry.topic);
    if (entry.until_ms > context.request.wall_ms &&
        used[owner] <= (owner.empty() ? kOperatorBytesMax : kTenantBytesMax))
      continue;
    if (records.size() >= kRecordsMax) return true;
    used[owner] -= entry.bytes;
    remove_note(context.image(), entry.id, records);
  }
  return false;
}

ApiError note_lower_retention(const DecideContext& context, const ConfigChange& change, std::set<Uuid>& noted,
                              RecordBatch& records) {
  const auto may_matter = [](const auto& one) {
    return one.first.find("retention.") != std::string::npos || one.first.ends_with("cleanup.policy") ||
           one.first == "remote.storage.enable";
  };
  if (std::ranges::none_of(change.values, may_matter)) return {};
  const MetadataImage& image = context.image();
  std::vector<const TopicImage*> topics;
  if (change.resource.type == ConfigResourceType::BROKER) topics = topics_with_prefix(image, "");
  if (change.resource.type == ConfigResourceType::TOPIC)
    topics.push_back(image.topics.find(StoredTopicView(change.resource.name)));
  DynamicConfigs changed = image.configs.of(change.resource);
  for (const auto& [key, value] : change.values) {
    changed.erase(key);
    if (value) changed[key] = *value;
  }
  std::vector<const TopicImage*> shortened;
  for (const TopicImage* const topic : topics) {
    const RecordLoss loss = topic == nullptr ? RecordLoss::none : loss_by(context, *topic, change.resource, changed);
    if (loss == RecordLoss::none) continue;
    if (loss == RecordLoss::by_retention) shortened.push_back(topic);
    if (const auto why = protection_of(image, topic->name.name))
      return {wire::ErrorCode::POLICY_VIOLATION,
              fmt::format("This would remove records of {}. {}", topic->name.name, *why)};
  }
  for (const TopicImage* const topic : shortened)
    if (noted.insert(topic->id).second) note_deleted_records(context, *topic, context.request.sender().name, records);
  return {};
}

ApiError problem_with_notes(const RecordBatch& notes, const RecordBatch& others) {
  constexpr std::size_t kFrameOverheadBytes = 16;
  if (others.problem().failed() || notes.empty()) return others.problem();
  std::size_t bytes = 0;
  for (const RecordBatch* const batch : {&notes, &others})
    for (const OwnedBytes& frame : batch->frames()) bytes += frame.size() + kFrameOverheadBytes;
  if (bytes <= kMetadataBatchBytesMax) return notes.problem();
  return {wire::ErrorCode::POLICY_VIOLATION, "This is too much to undo at once. Do it for fewer topics at a time."};
}

}  // namespace muir::server
