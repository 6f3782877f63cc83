#include "server/kraft/controller/topics/retention_changes.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/kraft/controller/configs/link_rules.h"
#include "server/kraft/controller/topics/deletion_notes.h"
#include "server/kraft/quorum/log/metadata_batch.h"
#include "server/metadata/state/protections.h"
#include "server/metadata/state/state_catalog.h"
#include "wire/base/java_integer.h"

namespace muir::server {
namespace {

// A lowering of defaults whose topics do not all have a note yet.
struct LoweredDefaults {
  std::map<NodeId, DynamicConfigs> former;
  std::string user;
  std::string next_topic;
};

ConfigResource lowering_resource() { return {ConfigResourceType::TOPIC, std::string(kLoweringMark)}; }

LoweredDefaults read_lowered_defaults(const MetadataImage& image) {
  LoweredDefaults lowered;
  for (const auto& [key, value] : image.configs.of(lowering_resource())) {
    if (key == "user") lowered.user = value;
    if (key == "next") lowered.next_topic = value;
    if (const auto id = parse_java_integer<std::int32_t>(key))
      lowered.former[NodeId{*id}] = image.configs.of(former_defaults_resource(NodeId{*id}));
  }
  return lowered;
}

void write_lowered_defaults(const MetadataImage& image, const LoweredDefaults& lowered, RecordBatch& records) {
  const bool is_done = lowered.next_topic.empty();
  DynamicConfigs progress{{"user", lowered.user}, {"next", lowered.next_topic}};
  for (const auto& [broker, defaults] : lowered.former) {
    write_link_configs(image, former_defaults_resource(broker), is_done ? DynamicConfigs() : defaults, records);
    progress[std::to_string(broker.value)] = "true";
  }
  write_link_configs(image, lowering_resource(), is_done ? DynamicConfigs() : progress, records);
}

// Notes the topics from `lowered.next_topic` on, except `noted`, until the records have `bytes_max`.
void note_lowered_topics(const DecideContext& context, const RetentionSettings& before, const RetentionSettings& after,
                         const std::set<Uuid>& noted, std::size_t bytes_max, LoweredDefaults& lowered,
                         RecordBatch& records) {
  const auto& ids = context.image().topics.ids_by_name();
  auto at = ids.lower_bound(StoredTopicView(lowered.next_topic));
  for (std::size_t bytes = 0; at != ids.end() && bytes < bytes_max; ++at) {
    const TopicImage& topic = *context.image().topics.find(at->second);
    const auto is_lowered = [&](NodeId broker) {
      const auto former = lowered.former.find(broker);
      return former != lowered.former.end() && retention_of(after.own(topic), after.defaults(broker))
                                                   .is_below(retention_of(after.own(topic), former->second));
    };
    if (noted.contains(topic.id) || std::ranges::none_of(brokers_of(topic), is_lowered)) continue;
    const std::size_t first = records.size();
    note_deleted_records(context, topic, before.highest(topic), lowered.user, records);
    for (const OwnedBytes& frame : std::span(records.frames()).subspan(first)) bytes += frame.size();
  }
  lowered.next_topic = at == ids.end() ? "" : at->first.name;
  write_lowered_defaults(context.image(), lowered, records);
}

}  // namespace

ApiError RetentionChanges::admit(const ConfigChange& change) {
  const auto may_matter = [](const auto& one) {
    return one.first.find("retention.") != std::string::npos || one.first.ends_with("cleanup.policy") ||
           one.first == "remote.storage.enable";
  };
  const MetadataImage& image = context_.image();
  const bool is_of_brokers = change.resource.type == ConfigResourceType::BROKER;
  const TopicImage* const changed = change.resource.type == ConfigResourceType::TOPIC
                                        ? image.topics.find(StoredTopicView(change.resource.name))
                                        : nullptr;
  if (std::ranges::none_of(change.values, may_matter) || (!is_of_brokers && changed == nullptr)) return {};
  ConfigChange undo{change.resource, {}};
  after_.apply(change, &undo);
  for (const TopicImage* const topic : is_of_brokers ? topics_with_prefix(image, "") : std::vector{changed}) {
    const auto why = protection_of(image, topic->name.name);
    if (!why || !after_.removes_more(before_, *topic)) continue;
    after_.apply(undo);
    return {wire::ErrorCode::POLICY_VIOLATION,
            fmt::format("This would remove records of {}. {}", topic->name.name, *why)};
  }
  has_changed_defaults_ |= is_of_brokers;
  if (changed != nullptr) changed_topics_.insert(changed->id);
  return {};
}

void RetentionChanges::admit_file(NodeId broker, const DynamicConfigs& defaults) {
  // The first report replaces a guess, which says nothing about what the broker has applied.
  if (context_.image().configs.of(file_defaults_resource(broker)).empty()) return;
  after_.apply({file_defaults_resource(broker), {defaults.begin(), defaults.end()}});
  has_changed_defaults_ = true;
}

void RetentionChanges::write_notes(const std::string& user, RecordBatch& records) const {
  if (context_.settings.undelete_retention_ms == 0) return;
  const MetadataImage& image = context_.image();
  std::set<Uuid> noted;
  for (const Uuid& id : changed_topics_) {
    const TopicImage& topic = *image.topics.find(id);
    if (!after_.lowers_retention(before_, topic)) continue;
    note_deleted_records(context_, topic, before_.highest(topic), user, records);
    noted.insert(id);
  }
  if (!has_changed_defaults_) return;
  LoweredDefaults lowered = read_lowered_defaults(image);
  bool is_lower = false;
  for (const auto& [broker, registration] : image.cluster.brokers()) {
    const DynamicConfigs& former = before_.defaults(broker);
    const DynamicConfigs& next = after_.defaults(broker);
    if (higher_defaults(former, next) == higher_defaults(next, next)) continue;
    const auto [entry, is_new] = lowered.former.try_emplace(broker, former);
    entry->second = higher_defaults(entry->second, former);
    is_lower = true;
  }
  if (!is_lower) return;
  lowered.user = user.substr(0, kNoteUserBytesMax);
  lowered.next_topic.clear();
  note_lowered_topics(context_, before_, after_, noted, kMetadataBatchBytesMax / 4, lowered, records);
}

void continue_notes_of_defaults(const DecideContext& context, RecordBatch& records) {
  constexpr std::size_t kStepBytesMax = 512 << 10;
  LoweredDefaults lowered = read_lowered_defaults(context.image());
  if (lowered.former.empty()) return;
  const RetentionSettings settings(context);
  note_lowered_topics(context, settings, settings, {}, kStepBytesMax, lowered, records);
}

}  // namespace muir::server
