#include "server/client/admin/partition_lists.h"

#include <fmt/format.h>

namespace muir::server::operations {

OperationResult<std::vector<PartitionKey>> select_partitions(const PartitionChoice& chosen,
                                                             const ClusterLayout& layout) {
  std::vector<PartitionKey> keys;
  for (const auto& [name, partitions] : chosen) {
    const auto topic = layout.topic(name);
    if (!topic) return topic.error();
    for (const std::int32_t index : partitions) {
      if ((*topic)->partitions.contains(index)) continue;
      return refused(wire::ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, "",
                     fmt::format("The topic {} has no partition {}.", name, index));
    }
    for (const auto& [index, partition] : (*topic)->partitions)
      if (partitions.empty() || partitions.contains(index)) keys.emplace_back(name, index);
  }
  return keys;
}

}  // namespace muir::server::operations
