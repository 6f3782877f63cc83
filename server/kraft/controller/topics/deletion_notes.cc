#include "server/kraft/controller/topics/deletion_notes.h"

#include <algorithm>

#include "server/kraft/controller/configs/link_rules.h"
#include "server/kraft/controller/configs/retention_settings.h"
#include "server/kraft/quorum/log/metadata_batch.h"
#include "server/metadata/state/internal_topics.h"
#include "server/metadata/state/protections.h"
#include "server/metadata/state/schema_losses.h"
#include "server/metadata/state/system_topics.h"
#include "server/metadata/state/topic_readers.h"

namespace muir::server {
namespace {

constexpr std::size_t kSweptRecordsMax = 5'000;

DeletionNote note_about(const DecideContext& context, const TopicImage& topic, const std::string& user) {
  DeletionNote note{topic.id, topic.name.name, {}, user.substr(0, kNoteUserBytesMax), context.request.wall_ms};
  for (const DeletionEntry& earlier : deletions_of(context.image(), note.topic))
    note.time_ms = std::max(note.time_ms, earlier.time_ms + 1);
  note.until_ms = note.time_ms + context.settings.undelete_retention_ms;
  note.readers = TopicReaders::of(context.image(), note.topic).to_text();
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

}  // namespace

void write_note(const MetadataImage& image, const DeletionNote& note, RecordBatch& records) {
  if (const auto former = find_deletion(image, note.id); former && former->topic != note.topic)
    write_link_configs(image, deletion_resource(*former), {}, records);
  write_link_configs(image, deletion_resource(note), to_configs(note), records);
  write_link_configs(image, deletion_index_resource(note.id), {{"topic", note.topic}}, records);
}

// The number comes from the topic's id, so an undelete can take it back.
void note_lost_schemas(const MetadataImage& image, const std::string& topic, const Uuid& id, bool is_lost,
                       RecordBatch& records) {
  const std::string prefix(owner_prefix_of(topic));
  if (topic != prefix + kSchemasTopic) return;
  DynamicConfigs losses = image.configs.of(schema_losses_resource(prefix));
  const std::uint32_t before = parse_schema_loss(losses["deletions"]), number = parse_schema_loss(new_schema_loss(id));
  losses["deletions"] = std::to_string(is_lost ? before + number : before - number);
  if (losses["deletions"] == "0") losses.erase("deletions");
  write_link_configs(image, schema_losses_resource(prefix), losses, records);
}

void note_deleted_topic(const DecideContext& context, const TopicImage& topic, RecordBatch& records) {
  note_lost_schemas(context.image(), topic.name.name, topic.id, true, records);
  if (context.settings.undelete_retention_ms > 0 && find_system_topic(topic.name.name) == nullptr)
    return write_note(context.image(), note_about(context, topic, context.request.sender().name), records);
  remove_note(context.image(), topic.id, records);
  write_link_configs(context.image(), origin_resource(topic.id), {}, records);
}

// The records return with the retention that they had before, and stay on the brokers' disks.
void note_deleted_records(const DecideContext& context, const TopicImage& topic, Retention former,
                          const std::string& user, RecordBatch& records, const std::vector<Uuid>& returning) {
  if (context.settings.undelete_retention_ms == 0) return;
  auto last = note_for_records(context.image(), topic);
  const bool is_returning = last && std::ranges::count(returning, last->id) > 0;
  if (!is_returning && !needs_note_for_records(context.image(), topic, context.request.wall_ms)) {
    if (!last) return;
    last->set_former_retention(former.at_least(last->former_retention()));
    return write_note(context.image(), *last, records);
  }
  DeletionNote note = note_about(context, topic, user);
  note.source_id = std::exchange(note.id, context.new_uuid());
  note.source_epochs = leader_epochs_of_source(context.image(), note);
  note.set_former_retention(former);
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
  // After --accept-loss, a former leader may return with a higher log start than the others have.
  const auto lacks_replica = [](const auto& one) { return one.second->isr.size() < one.second->replicas.size(); };
  if (!RetentionSettings(context).is_below(note.former_retention(), *source) &&
      std::ranges::none_of(source->partitions, lacks_replica))
    return;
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

void remove_old_notes(const DecideContext& context, RecordBatch& records) {
  constexpr std::size_t kTenantBytesMax = 2 << 20, kOperatorBytesMax = 128 << 20;
  const std::vector<DeletionEntry> entries = deletions_with_prefix(context.image(), "");
  std::map<std::string_view, std::size_t> used;
  for (const DeletionEntry& entry : entries) used[owner_prefix_of(entry.topic)] += entry.bytes;
  for (const DeletionEntry& entry : entries) {
    const std::string_view owner = owner_prefix_of(entry.topic);
    // A topic that has returned needs its note against retention.  It counts against the limits on topics instead.
    const bool has_room = used[owner] <= (owner.empty() ? kOperatorBytesMax : kTenantBytesMax) ||
                          context.image().topics.find(entry.id) != nullptr;
    if (entry.until_ms > context.request.wall_ms - context.request.doubted_ms && has_room) continue;
    if (records.size() >= kSweptRecordsMax) return;
    used[owner] -= entry.bytes;
    remove_note(context.image(), entry.id, records);
  }
}

void renew_notes_of_grown_topics(const DecideContext& context, RecordBatch& records) {
  const RetentionSettings settings(context);
  std::set<std::string_view> seen;
  for (const DeletionEntry& entry : deletions_with_prefix(context.image(), "")) {
    if (!entry.is_of_records || !seen.insert(entry.topic).second) continue;
    const TopicImage* const topic = context.image().topics.find(StoredTopicView(entry.topic));
    const auto note = topic == nullptr ? std::nullopt : note_for_records(context.image(), *topic);
    if (!note || fits_partitions(*note, *topic)) continue;
    if (records.size() >= kSweptRecordsMax) return;
    note_deleted_records(context, *topic, settings.highest(*topic).at_least(note->former_retention()), note->user,
                         records);
  }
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
