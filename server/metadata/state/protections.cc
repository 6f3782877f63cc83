#include "server/metadata/state/protections.h"

#include <fmt/format.h>

#include "server/metadata/state/internal_topics.h"
#include "server/metadata/state/link_resources.h"
#include "server/metadata/state/state_catalog.h"

namespace muir::server {

bool matches_wildcards(std::string_view pattern, std::string_view name) {
  std::size_t star = pattern.find('*');
  if (star == std::string_view::npos) return pattern == name;
  if (!name.starts_with(pattern.substr(0, star))) return false;
  for (; star != std::string_view::npos; star = pattern.find('*')) {
    const std::size_t at = name.find(pattern.substr(0, star));
    if (at == std::string_view::npos) return false;
    name.remove_prefix(at + star);
    pattern.remove_prefix(star + 1);
  }
  return name.ends_with(pattern);
}

std::string_view owner_prefix_of(std::string_view stored) {
  const std::size_t end = stored.find_first_of("_*");
  if (end == 0 || end == std::string_view::npos) return {};
  for (const std::string_view mark : {"__", "_aes_"})
    if (stored.substr(end).starts_with(mark)) return stored.substr(0, end + mark.size());
  return {};
}

ConfigResource protections_resource(std::string_view prefix, bool is_of_tenant) {
  return {ConfigResourceType::TOPIC, fmt::format("{}{}{}", kProtectedMark, prefix, is_of_tenant ? ":own" : "")};
}

std::vector<std::pair<std::string, std::string>> protections_with_prefix(const MetadataImage& image,
                                                                         std::string_view prefix) {
  const ConfigResource of_operator = protections_resource(prefix, false);
  std::vector<std::pair<std::string, std::string>> found;
  for (const ConfigResource& resource : resources_with_mark(image, of_operator.name)) {
    const bool hides_author = !prefix.empty() && resource == of_operator;
    for (const auto& [pattern, user] : image.configs.of(resource))
      found.emplace_back(pattern, hides_author ? "the operator" : user);
  }
  return found;
}

bool has_protections(const MetadataImage& image) {
  const ConfigResource first = protections_resource("", false);
  const auto at = image.configs.all().lower_bound(first);
  return at != image.configs.all().end() && at->first.type == first.type && at->first.name.starts_with(first.name);
}

// A tenant gets these messages too, so they do not show it the operator's patterns.
std::optional<std::string> protection_of(const MetadataImage& image, std::string_view topic) {
  if (is_link_topic(topic)) return std::nullopt;
  const std::string_view prefix = owner_prefix_of(topic);
  const auto match_in = [&](std::string_view scope, bool is_of_tenant) -> std::string_view {
    for (const auto& [pattern, user] : image.configs.of(protections_resource(scope, is_of_tenant)))
      if (matches_wildcards(pattern, topic)) return pattern;
    return {};
  };
  if (const std::string_view own = match_in(prefix, !prefix.empty()); !own.empty())
    return fmt::format(
        "The topic is protected. To delete it or its records, first run `muir topic unprotect '{}'`, or choose "
        "Unprotect in the console under Deletions.",
        own);
  if (prefix.empty() || (match_in(prefix, false).empty() && match_in("", false).empty())) return std::nullopt;
  return "The operator protects the topic. `muir topic protected` lists the patterns, and `muir topic unprotect` "
         "removes one.";
}

bool has_protections_of_users(const MetadataImage& image, const std::string& prefix) {
  const std::size_t automatic = image.configs.of(protections_resource(prefix, true)).count(prefix + kSchemasTopic);
  if (protections_with_prefix(image, prefix).size() > automatic) return true;
  for (const TopicImage* const topic : topics_with_prefix(image, prefix))
    for (const auto& [pattern, user] : image.configs.of(protections_resource("", false)))
      if (matches_wildcards(pattern, topic->name.name)) return true;
  return false;
}

}  // namespace muir::server
