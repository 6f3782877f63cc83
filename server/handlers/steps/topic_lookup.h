#pragma once

#include <optional>
#include <string_view>

#include "server/metadata/image/metadata_image.h"
#include "server/replica/directories/topic_id_partition.h"
#include "server/request/request_context.h"

namespace muir::server {

// Returns the key of the partition that a request names, or nullopt if the image does not have it.
inline std::optional<PartitionKey> find_partition(const TopicImage* topic, std::int32_t index) {
  if (topic == nullptr || topic->partition(PartitionId{index}) == nullptr) return std::nullopt;
  return PartitionKey{topic->id, PartitionId{index}};
}

}  // namespace muir::server
