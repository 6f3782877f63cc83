#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "server/metadata/image/metadata_image.h"

namespace muir::server {

// Returns the hash that a group stores to notice changes of its topics (KIP-1101).  It covers their ids, their
// partitions and the racks of their replicas, and equals Kafka's.  Topics that do not exist are left out.  `topics` is
// sorted.
std::int64_t hash_of_topics(const MetadataImage& image, const std::vector<std::string_view>& topics);

}  // namespace muir::server
