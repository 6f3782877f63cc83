#pragma once

#include <string_view>

#include "server/metadata/image/config_resource.h"

// The names that links reserve (server/broker/links/formats.md).
namespace muir::server {

// Brokers and controllers add this feature to their registration.  It is never finalized.
inline constexpr std::string_view kLinksFeature = "muir.links";

inline constexpr std::string_view kLinkTopicPrefix = "__muir_link.";

// Returns whether this is the topic in which a link keeps the groups and transactions of its source.
inline bool is_link_topic(std::string_view topic) { return topic.starts_with(kLinkTopicPrefix); }

// Returns whether the resource holds Muir's own metadata (state_catalog.h).  No topic can have such a name.
inline bool is_link_resource(const ConfigResource& resource) {
  return resource.type == ConfigResourceType::TOPIC && resource.name.starts_with('@');
}

}  // namespace muir::server
