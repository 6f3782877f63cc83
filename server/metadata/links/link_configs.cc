#include "server/metadata/links/link_configs.h"

#include <utility>

#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "server/metadata/image/metadata_image.h"
#include "server/metadata/state/state_catalog.h"
#include "wire/base/java_integer.h"
#include "wire/base/text.h"

namespace muir::server {
namespace {

// A string of a record has at most 32,767 bytes.  Kafka writes three for each byte that is not UTF-8.
constexpr std::size_t kPieceBytes = 10'000;
constexpr std::size_t kPieceMarkBytes = 6;  // As in `~0001~`, which sorts after all other keys.

constexpr std::pair<const char*, std::int64_t LinkRecord::*> kLinkNumbers[] = {
    {"version", &LinkRecord::version},
    {"phase.version", &LinkRecord::phase_version},
    {"generation", &LinkRecord::generation}};
constexpr std::pair<const char*, std::string LinkRecord::*> kLinkTexts[] = {
    {"source.cluster.id", &LinkRecord::source_cluster_id},
    {"prefix", &LinkRecord::prefix},
    {"source.prefix", &LinkRecord::source_prefix}};
constexpr std::pair<std::string_view, ConfigMap LinkRecord::*> kLinkMaps[] = {
    {"setting:", &LinkRecord::settings}, {"proxy:", &LinkRecord::proxies}, {"note:", &LinkRecord::notes}};

void put_in_pieces(ConfigMap& configs, const std::string& key, std::string_view value) {
  configs[key] = value.substr(0, kPieceBytes);
  for (std::size_t piece = 1; piece * kPieceBytes < value.size(); ++piece)
    configs[fmt::format("~{:04}~{}", piece, key)] = value.substr(piece * kPieceBytes, kPieceBytes);
}

std::string text_at(const ConfigMap& configs, std::string_view key) {
  const auto found = configs.find(key);
  return found == configs.end() ? std::string() : found->second;
}

std::int64_t number_at(const ConfigMap& configs, std::string_view key) {
  return parse_java_integer<std::int64_t>(text_at(configs, key)).value_or(0);
}

std::string_view mark_text(TopicMark mark) { return mark == TopicMark::drill ? kDrillMark : kClosedMark; }

bool is_enabled(const LinkRecord& link, std::string_view key, bool by_default) {
  return link.settings.contains(key) ? to_lower(trim(text_at(link.settings, key))) == "true" : by_default;
}

Uuid id_or_zero(std::string_view text) {
  const auto id = Uuid::parse(text);
  return id ? *id : kZeroUuid;
}

ConfigResource marked_resource(std::string_view mark, std::string_view name = {}) {
  return {ConfigResourceType::TOPIC, std::string(mark).append(name)};
}

bool has_mark(const ConfigResource& resource, std::string_view mark) {
  return resource.type == ConfigResourceType::TOPIC && resource.name.starts_with(mark);
}

template <class Visit>
void for_each_marked(const MetadataImage& image, std::string_view mark, Visit visit) {
  const auto& all = image.configs.all();
  for (auto at = all.lower_bound(marked_resource(mark)); at != all.end() && has_mark(at->first, mark); ++at)
    visit(std::string_view(at->first.name).substr(mark.size()), *at->second);
}

// A controller of an earlier release leaves the mark when it deletes a topic.
std::optional<TopicCopy> copy_of_configs(const MetadataImage& image, const Uuid& id, const ConfigMap& configs) {
  if (configs.empty() || image.topics.find(id) == nullptr) return std::nullopt;
  return TopicCopy{id, text_at(configs, "link"), text_at(configs, "source.topic"),
                   id_or_zero(text_at(configs, "source.id"))};
}

}  // namespace

ConfigResource link_resource(std::string_view link) { return marked_resource(kLinkMark, link); }
ConfigResource copy_resource(const Uuid& topic_id) { return marked_resource(kCopyMark, topic_id.to_string()); }
ConfigResource mirror_resource(std::string_view link) { return marked_resource(kMirrorMark, link); }
ConfigResource producer_ids_resource() { return marked_resource(kProducerIdsMark); }
std::string producer_id_salt_key(std::string_view prefix) { return std::string("salt:").append(prefix); }

const ConfigMap& mirrored_items(const MetadataImage& image, std::string_view link) {
  return image.configs.of(mirror_resource(link));
}

ConfigMap to_configs(const LinkRecord& link) {
  ConfigMap configs{{"phase", boost::describe::enum_to_string(link.phase, "")}};
  for (const auto& [key, member] : kLinkNumbers) configs[key] = std::to_string(link.*member);
  for (const auto& [key, member] : kLinkTexts) put_in_pieces(configs, key, link.*member);
  for (const auto& [mark, member] : kLinkMaps)
    for (const auto& [key, value] : link.*member) put_in_pieces(configs, std::string(mark) + key, value);
  return configs;
}

ConfigMap to_configs(const TopicCopy& copy) {
  return {{"link", copy.link}, {"source.topic", copy.source_topic}, {"source.id", copy.source_id.to_string()}};
}

LinkRecord link_of_configs(std::string_view name, const ConfigMap& configs) {
  LinkRecord link;
  link.name = name;
  boost::describe::enum_from_string(text_at(configs, "phase").c_str(), link.phase);
  for (const auto& [key, member] : kLinkNumbers) link.*member = number_at(configs, key);
  for (const auto& [stored_key, value] : configs) {
    std::string_view key = stored_key;
    if (key.starts_with('~') && key.size() > kPieceMarkBytes) key.remove_prefix(kPieceMarkBytes);
    for (const auto& [known, member] : kLinkTexts)
      if (key == known) link.*member += value;
    for (const auto& [mark, member] : kLinkMaps)
      if (key.starts_with(mark)) (link.*member)[std::string(key.substr(mark.size()))] += value;
  }
  link.settings.erase("failover.undo.ms");  // Releases up to 0.3 have stored it.
  return link;
}

LinkRecord find_link(const MetadataImage& image, std::string_view name) {
  return link_of_configs(name, image.configs.of(link_resource(name)));
}

std::vector<LinkRecord> all_links(const MetadataImage& image) {
  std::vector<LinkRecord> links;
  for_each_marked(image, kLinkMark, [&](std::string_view name, const ConfigMap& configs) {
    links.push_back(link_of_configs(name, configs));
  });
  return links;
}

bool has_links(const MetadataImage& image) {
  const auto first = image.configs.all().lower_bound(marked_resource(kLinkMark));
  return first != image.configs.all().end() && has_mark(first->first, kLinkMark);
}

std::optional<std::string> unfinished_link_into(const MetadataImage& image, std::string_view prefix) {
  for (const LinkRecord& link : all_links(image)) {
    const bool covers =
        link.prefix.starts_with(prefix) || mirrored_items(image, link.name).contains(tenant_item(prefix));
    if (is_unfinished(link) && covers) return link.name;
  }
  return std::nullopt;
}

std::optional<TopicCopy> find_copy(const MetadataImage& image, const Uuid& topic_id) {
  if (!has_links(image)) return std::nullopt;
  return copy_of_configs(image, topic_id, image.configs.of(copy_resource(topic_id)));
}

std::vector<TopicCopy> copies_of(const MetadataImage& image, std::string_view link) {
  std::vector<TopicCopy> copies;
  for_each_marked(image, kCopyMark, [&](std::string_view id, const ConfigMap& configs) {
    if (text_at(configs, "link") != link) return;
    if (auto copy = copy_of_configs(image, id_or_zero(id), configs)) copies.push_back(std::move(*copy));
  });
  return copies;
}

bool concerns_links(const MetadataChanges& changes) {
  const auto first = changes.configs.lower_bound(marked_resource("@"));
  return changes.is_snapshot || (first != changes.configs.end() && is_link_resource(*first));
}

std::vector<Uuid> changed_copies(const MetadataChanges& changes) {
  std::vector<Uuid> ids;
  for (const ConfigResource& resource : changes.configs) {
    for (const std::string_view mark : {kCopyMark, kDrillMark, kClosedMark})
      if (has_mark(resource, mark)) ids.push_back(id_or_zero(resource.name.substr(mark.size())));
  }
  return ids;
}

std::int64_t producer_id_floor(const MetadataImage& image) {
  return number_at(image.configs.of(producer_ids_resource()), kProducerIdFloorKey);
}

std::int64_t producer_id_salt(const MetadataImage& image, std::string_view prefix) {
  const ConfigMap& configs = image.configs.of(producer_ids_resource());
  return configs.empty() ? 0 : number_at(configs, producer_id_salt_key(prefix));
}

std::map<std::string, std::int64_t> producer_id_salts(const MetadataImage& image) {
  const std::string mark = producer_id_salt_key("");
  const ConfigMap& configs = image.configs.of(producer_ids_resource());
  std::map<std::string, std::int64_t> salts;
  for (const auto& [key, value] : configs)
    if (key.starts_with(mark)) salts[key.substr(mark.size())] = number_at(configs, key);
  return salts;
}

ConfigResource mark_resource(const Uuid& topic_id, TopicMark mark) {
  return marked_resource(mark_text(mark), topic_id.to_string());
}

bool is_marked(const MetadataImage& image, const Uuid& topic_id, TopicMark mark) {
  return has_links(image) && !image.configs.of(mark_resource(topic_id, mark)).empty();
}

std::vector<Uuid> marked_topics(const MetadataImage& image, std::string_view link, TopicMark mark) {
  std::vector<Uuid> ids;
  for_each_marked(image, mark_text(mark), [&](std::string_view id, const ConfigMap& configs) {
    if (text_at(configs, "link") == link) ids.push_back(id_or_zero(id));
  });
  return ids;
}

bool is_standby(const LinkRecord& link) {
  return is_enabled(link, "standby", !is_enabled(link, "topics.delete.enable", true));
}

bool carries_tenants(const LinkRecord& link) { return is_enabled(link, "tenants.enable", false); }

std::int16_t links_level_of(const LinkRecord& link) {
  constexpr std::string_view kKeysOfLevel2[] = {"source.secrets.file", "standby", "tenants.enable", "transactional.ids",
                                                "transactional.ids.exclude"};
  const auto is_set = [&link](std::string_view key) { return link.settings.contains(key); };
  return is_in_drill(link) || std::ranges::any_of(kKeysOfLevel2, is_set) ? 2 : 1;
}

// With a filter it may be a later wave, and the former link's clients still run here.
bool replaces_former_link(const MetadataImage& image, const LinkRecord& link) {
  if (link.settings.contains("topics") || link.settings.contains("topics.exclude")) return false;
  return std::ranges::any_of(all_links(image), [&link](const LinkRecord& other) {
    return other.name != link.name && is_promoted_in(other.phase) && !is_in_drill(other) &&
           other.source_cluster_id == link.source_cluster_id && other.prefix == link.prefix;
  });
}

LinkResult<> check_links_level(const MetadataImage& image, std::int16_t level) {
  for (const auto& [id, broker] : image.cluster.brokers()) {
    const auto found = broker->features.find(kLinksFeature);
    if (level > 1 && (found == broker->features.end() || found->second.max < level))
      return LinkError{fmt::format("The broker {} does not support this. Run this release of Muir on it.", id.value),
                       true};
  }
  return {};
}

}  // namespace muir::server
