#include "server/metadata/state/deletions.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/metadata/image/metadata_changes.h"
#include "server/metadata/state/protections.h"
#include "server/metadata/state/state_catalog.h"
#include "server/metadata/state/system_topics.h"
#include "wire/base/java_integer.h"
#include "wire/base/text.h"

namespace muir::server {
namespace {

constexpr std::size_t kLayoutBytesMax = 10'000;
constexpr std::pair<const char*, std::int64_t DeletionNote::*> kNoteNumbers[] = {
    {"time", &DeletionNote::time_ms},
    {"until", &DeletionNote::until_ms},
    {"leader.epoch", &DeletionNote::leader_epoch},
    {"partition.epoch", &DeletionNote::partition_epoch},
    {"source.epochs", &DeletionNote::source_epochs}};

std::string_view note_text(const DynamicConfigs& configs, std::string_view key) {
  const auto found = configs.find(key);
  return found == configs.end() ? std::string_view() : found->second;
}

std::int64_t note_number(std::string_view text) { return parse_java_integer<std::int64_t>(text).value_or(0); }

Uuid note_id(std::string_view text) {
  const auto id = Uuid::parse(text);
  return id ? *id : kZeroUuid;
}

std::string_view take_field(std::string_view& text, char end) {
  const std::string_view first = text.substr(0, text.find(end));
  text.remove_prefix(std::min(first.size() + 1, text.size()));
  return first;
}

std::string nodes_to_text(const Replicas& nodes) {
  std::string text;
  for (const NodeId node : nodes) text += fmt::format("{},", node.value);
  return text;
}

Replicas nodes_of_text(std::string_view text) {
  Replicas nodes;
  while (!text.empty()) nodes.push_back(NodeId{static_cast<std::int32_t>(note_number(take_field(text, ',')))});
  return nodes;
}

void read_note_part(std::string_view key, std::string_view value, DeletionNote& note) {
  const std::string_view kind = take_field(key, ':');
  if (kind == "setting") note.settings.emplace(key, value);
  if (kind == "outcome") note.commits[note_number(key)] = value == "commit";
  while (kind == "layout" && !value.empty())
    note.partitions.push_back({nodes_of_text(take_field(value, '/')), nodes_of_text(take_field(value, ';'))});
  if (kind != "cut") return;
  DeletionNote::Cut& cut = note.cuts[note_number(key)];
  cut.end = note_number(take_field(value, ','));
  while (!value.empty()) cut.aborted.insert(note_number(take_field(value, ',')));
}

bool is_note(const ConfigResource& resource, std::string_view start = kDeletedMark) {
  return resource.type == ConfigResourceType::TOPIC && resource.name.starts_with(start);
}

DeletionEntry entry_named_by(const ConfigResource& resource) {
  std::string_view rest = std::string_view(resource.name).substr(kDeletedMark.size());
  const std::string_view topic = take_field(rest, ':');
  return {note_id(rest), topic};
}

}  // namespace

Retention DeletionNote::former_retention() const {
  const auto limit = [this](std::string_view key) {
    return parse_java_integer<std::int64_t>(note_text(settings, key)).value_or(-1);
  };
  return {limit("retention.ms"), limit("retention.bytes")};
}

void DeletionNote::set_former_retention(const Retention& retention) {
  settings["retention.ms"] = std::to_string(retention.ms);
  settings["retention.bytes"] = std::to_string(retention.bytes);
}

ConfigResource deletion_resource(const DeletionNote& note) {
  return {ConfigResourceType::TOPIC, fmt::format("{}{}:{}", kDeletedMark, note.topic, note.id.to_string())};
}

ConfigResource deletion_index_resource(const Uuid& id) {
  return {ConfigResourceType::TOPIC, std::string(kKeptMark) + id.to_string()};
}

DynamicConfigs to_configs(const DeletionNote& note) {
  DynamicConfigs configs{{"user", note.user}};
  for (const auto& [key, member] : kNoteNumbers) configs[key] = std::to_string(note.*member);
  if (note.is_of_records()) configs["source"] = note.source_id.to_string();
  if (!note.readers.empty()) configs["readers"] = note.readers;
  if (!note.tenant_readers.empty()) configs["tenant.readers"] = note.tenant_readers;
  if (note.has_returned) configs["returned"] = "true";
  for (const auto& [key, value] : note.settings) configs["setting:" + key] = value;
  for (const auto& [producer, is_commit] : note.commits)
    configs[fmt::format("outcome:{}", producer)] = is_commit ? "commit" : "abort";
  for (const auto& [partition, cut] : note.cuts)
    configs[fmt::format("cut:{}", partition)] = fmt::format("{},{}", cut.end, fmt::join(cut.aborted, ","));
  int piece = 0;
  for (const DeletionNote::Partition& one : note.partitions) {
    std::string& text = configs[fmt::format("layout:{:05}", piece)];
    text += fmt::format("{}/{};", nodes_to_text(one.replicas), nodes_to_text(one.in_sync));
    if (text.size() > kLayoutBytesMax) ++piece;
  }
  return configs;
}

bool has_deletions(const MetadataImage& image) {
  const auto first =
      image.configs.all().lower_bound(ConfigResource{ConfigResourceType::TOPIC, std::string(kDeletedMark)});
  return first != image.configs.all().end() && is_note(first->first);
}

bool has_deletion(const MetadataImage& image, const Uuid& id) {
  return has_deletions(image) && !image.configs.of(deletion_index_resource(id)).empty();
}

std::optional<DeletionNote> find_deletion(const MetadataImage& image, const Uuid& id) {
  if (!has_deletion(image, id)) return std::nullopt;
  DeletionNote note{id, std::string(note_text(image.configs.of(deletion_index_resource(id)), "topic"))};
  const DynamicConfigs& configs = image.configs.of(deletion_resource(note));
  for (const auto& [key, member] : kNoteNumbers) note.*member = note_number(note_text(configs, key));
  note.source_id = note_id(note_text(configs, "source"));
  note.user = note_text(configs, "user");
  note.readers = note_text(configs, "readers");
  note.tenant_readers = note_text(configs, "tenant.readers");
  note.has_returned = configs.contains("returned");
  for (const auto& [key, value] : configs) read_note_part(key, value, note);
  return note;
}

std::vector<DeletionEntry> deletions_with_prefix(const MetadataImage& image, std::string_view prefix) {
  constexpr std::size_t kEntryOverheadBytes = 128;
  constexpr std::size_t kLayoutWeight = 16;  // Each partition also keeps directories.
  const ConfigResource first{ConfigResourceType::TOPIC, std::string(kDeletedMark).append(prefix)};
  const auto& all = image.configs.all();
  std::vector<DeletionEntry> entries;
  for (auto at = all.lower_bound(first); at != all.end() && is_note(at->first, first.name); ++at) {
    DeletionEntry& entry = entries.emplace_back(entry_named_by(at->first));
    entry.time_ms = note_number(note_text(*at->second, "time"));
    entry.until_ms = note_number(note_text(*at->second, "until"));
    entry.is_of_records = at->second->contains("source");
    entry.has_tenant_readers = at->second->contains("tenant.readers");
    for (const auto& [key, value] : *at->second)
      entry.bytes +=
          kEntryOverheadBytes + key.size() + (value.size() * (key.starts_with("layout") ? kLayoutWeight : 1));
  }
  std::ranges::stable_sort(entries, {}, &DeletionEntry::time_ms);
  return entries;
}

std::vector<DeletionEntry> deletions_of(const MetadataImage& image, std::string_view topic) {
  return has_deletions(image) ? deletions_with_prefix(image, std::string(topic) + ":") : std::vector<DeletionEntry>();
}

std::vector<DeletionNote> notes_of_records(const MetadataImage& image, const TopicImage& topic) {
  std::vector<DeletionNote> notes;
  for (const DeletionEntry& entry : deletions_of(image, topic.name.name)) {
    auto note = entry.is_of_records ? find_deletion(image, entry.id) : std::nullopt;
    if (note && note->source_id == topic.id) notes.push_back(std::move(*note));
  }
  return notes;
}

std::optional<DeletionNote> note_for_records(const MetadataImage& image, const TopicImage& topic) {
  std::vector<DeletionNote> notes = notes_of_records(image, topic);
  if (notes.empty() || notes.back().has_returned) return std::nullopt;
  return std::move(notes.back());
}

bool fits_partitions(const DeletionNote& note, const TopicImage& topic) {
  return topic.partitions.size() <= note.partitions.size();
}

std::int64_t leader_epochs_of_source(const MetadataImage& image, const DeletionNote& note) {
  std::int64_t sum = 0;
  if (const TopicImage* const source = image.topics.find(note.source_id))
    for (const auto& [index, partition] : source->partitions) sum += partition->leader_epoch.value;
  return sum;
}

bool needs_note_for_records(const MetadataImage& image, const TopicImage& topic, std::int64_t now_ms) {
  if (find_system_topic(topic.name.name) != nullptr || is_repartition_topic(topic.name.name)) return false;
  const auto note = note_for_records(image, topic);
  return !note || !fits_partitions(*note, topic) || now_ms - note->time_ms > (note->until_ms - note->time_ms) / 4;
}

std::map<Uuid, std::string> changed_deletions(const MetadataChanges& changes) {
  std::map<Uuid, std::string> topics;
  for (const ConfigResource& resource : changes.configs) {
    if (!is_note(resource)) continue;
    const DeletionEntry entry = entry_named_by(resource);
    topics.emplace(entry.id, entry.topic);
  }
  return topics;
}

std::set<Uuid> topics_gone_for_good(const MetadataImage& image, const MetadataChanges& changes) {
  std::set<Uuid> ids;
  for (const auto& [id, name] : changes.deleted_topics) ids.insert(id);
  for (const auto& [id, name] : changed_deletions(changes)) ids.insert(id);
  std::erase_if(ids, [&](const Uuid& id) { return image.topics.find(id) != nullptr || has_deletion(image, id); });
  return ids;
}

ConfigResource origin_resource(const Uuid& topic_id) {
  return {ConfigResourceType::TOPIC, std::string(kOriginMark) + topic_id.to_string()};
}

TopicOrigin origin_of(const MetadataImage& image, const Uuid& topic_id) {
  const DynamicConfigs& configs = image.configs.of(origin_resource(topic_id));
  return {std::string(note_text(configs, "name")), note_id(note_text(configs, "id"))};
}

}  // namespace muir::server
