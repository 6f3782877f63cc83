#pragma once

#include <optional>

#include "server/replica/directories/topic_id_partition.h"
#include "wire/schema/list_offsets_request.h"
#include "wire/schema/list_offsets_response.h"

namespace muir::server {

// Returns a request for one offset of one partition.  `id` outlives it.
inline wire::ListOffsetsRequest offset_request(const TopicIdPartition& id, std::int32_t replica_id, Epoch leader_epoch,
                                               std::int64_t timestamp) {
  wire::ListOffsetsRequest request;
  request.replica_id = replica_id;
  auto& topic = request.topics.emplace_back();
  topic.name = id.topic.name;
  auto& wanted = topic.partitions.emplace_back();
  wanted.partition_index = id.key.partition.value;
  wanted.current_leader_epoch = leader_epoch.value;
  wanted.timestamp = timestamp;
  return request;
}

// Returns the offset in the response to such a request, unless it has an error.
inline std::optional<Offset> listed_offset(const wire::ListOffsetsResponse& response) {
  if (response.topics.size() != 1 || response.topics[0].partitions.size() != 1) return std::nullopt;
  const auto& partition = response.topics[0].partitions[0];
  return partition.error_code == wire::ErrorCode::NONE ? std::optional(Offset{partition.offset}) : std::nullopt;
}

}  // namespace muir::server
