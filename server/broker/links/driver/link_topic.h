#pragma once

#include <string>

#include "server/broker/links/context/link_context.h"

// The life of the compacted topic in which a link keeps groups, transactions and its seal.
namespace muir::server {

// Returns null if the topic does not exist.
const TopicImage* find_link_topic(const MetadataImage& image, const std::string& link);

// Returns the broker that leads the topic, or kNoNode.
NodeId driver_of(const MetadataImage& image, const std::string& link);

// Both succeed if there is nothing to do.
Task<LinkResult<>> create_link_topic(LinkContext& context, std::string link, bool is_dry);
Task<LinkResult<>> delete_link_topic(LinkContext& context, std::string link);

}  // namespace muir::server
