#include "server/kraft/controller/topics/link_edit.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/metadata/links/link_configs.h"

namespace muir::server {
namespace {

constexpr std::size_t kLinkKeyBytesMax = 1'000;

void edit_entries(ConfigMap& entries, const std::map<std::string, std::optional<std::string>>& edits) {
  for (const auto& [key, value] : edits) {
    entries.erase(key);
    if (value) entries.emplace(key, *value);
  }
}

LinkResult<> check_entries(std::string_view kind, const ConfigMap& entries) {
  std::size_t bytes = 0, longest_key = 0;
  for (const auto& [key, value] : entries) {
    bytes += key.size() + value.size();
    longest_key = std::max(longest_key, key.size());
  }
  if (entries.size() <= kLinkEntriesMax && bytes <= kLinkEntryBytesMax && longest_key <= kLinkKeyBytesMax) return {};
  return LinkError{fmt::format("A link has at most {} {}, with {} bytes in all and {} bytes in a name.",
                               kLinkEntriesMax, kind, kLinkEntryBytesMax, kLinkKeyBytesMax),
                   true};
}

LinkError lacks_links(std::string_view role, NodeId node) {
  return {fmt::format("The {} {} does not support links. Run this release of Muir on it, or unregister it if it has "
                      "left the cluster.",
                      role, node.value),
          true};
}

LinkResult<> check_room_for_link(const DecideContext& context, const LinkRecord& before, const LinkRecord& after) {
  const bool begins = has_copies_in(after.phase) && !is_unfinished(before);
  if (!begins && links_level_of(after) > links_level_of(before))
    return check_link_support(context, links_level_of(after));
  if (!begins && before.version > 0) return {};
  const std::vector<LinkRecord> links = all_links(context.image());
  if (before.version == 0 && links.size() >= kLinkRecordsMax)
    return LinkError{fmt::format("The cluster has used {} names of links, which is the limit.", links.size()), true};
  if (!begins) return {};
  const auto unfinished = static_cast<std::size_t>(std::ranges::count_if(links, has_copies_in, &LinkRecord::phase));
  if (unfinished >= kUnfinishedLinksMax)
    return LinkError{fmt::format("The cluster has {} links that copy, which is the limit.", unfinished), true};
  return check_link_support(context, links_level_of(after));
}

}  // namespace

LinkResult<LinkRecord> edit_link(const DecideContext& context, const LinkRecord& before, const LinkChange& change) {
  LinkRecord link = before;
  link.phase = change.phase.value_or(link.phase);
  link.generation = change.generation.value_or(link.generation);
  link.settings = change.settings.value_or(link.settings);
  link.source_cluster_id = change.source_cluster_id.value_or(link.source_cluster_id);
  link.prefix = change.prefix.value_or(link.prefix);
  link.source_prefix = change.source_prefix.value_or(link.source_prefix);
  edit_entries(link.proxies, change.proxies);
  edit_entries(link.notes, change.notes);
  if (!change.phase && to_configs(link) == to_configs(before)) return link;
  ++link.version;
  if (change.phase) link.phase_version = link.version;

  if (std::max({link.source_cluster_id.size(), link.prefix.size(), link.source_prefix.size()}) > kLinkKeyBytesMax)
    return LinkError{"The cluster id of the source or a prefix is too long.", true};
  LinkResult<> checked = check_entries("settings", link.settings);
  if (checked) checked = check_entries("proxies", link.proxies);
  if (checked) checked = check_entries("notes", link.notes);
  if (checked) checked = check_room_for_link(context, before, link);
  if (!checked) return checked.error();
  return link;
}

// Static voters are all controllers that can become active.  Others may be registered although they have left.
LinkResult<> check_link_support(const DecideContext& context, std::int16_t level) {
  const auto lacks_level = [level](const auto& features) {
    const auto found = features.find(kLinksFeature);
    return found == features.end() || found->second.max < level;
  };
  const ClusterImage& cluster = context.image().cluster;
  for (const auto& [id, broker] : cluster.brokers())
    if (lacks_level(broker->features)) return lacks_links("broker", id);
  const auto& voters = context.settings.quorum_nodes;
  for (const auto& [id, controller] : cluster.controllers()) {
    const bool may_lead = context.request.kraft_version > 0 || contains(voters, id);
    if (may_lead && id != context.settings.node_id && lacks_level(controller->features))
      return lacks_links("controller", id);
  }
  return {};
}

}  // namespace muir::server
