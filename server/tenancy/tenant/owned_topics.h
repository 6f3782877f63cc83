#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "server/metadata/image/metadata_image.h"

// Finds what a tenant has in the cluster's metadata.  The results point into the image.
namespace muir::server {

struct TopicCounts {
  std::int64_t topics = 0;
  std::int64_t partitions = 0;
};

TopicCounts count_topics(const MetadataImage& cluster, std::string_view prefix);

// Returns the bytes that the settings of the topics and groups with this prefix count for.
std::int64_t count_metadata_bytes(const MetadataImage& cluster, const std::string& prefix);

// Returns the resources of one type with this prefix that have dynamic settings.
std::vector<std::string_view> names_with_configs(const MetadataImage& cluster, ConfigResourceType type,
                                                 const std::string& prefix);

}  // namespace muir::server
