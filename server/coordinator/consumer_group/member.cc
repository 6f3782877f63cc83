#include "server/coordinator/consumer_group/member.h"

#include <algorithm>

namespace muir::server::consumer {

Partitions partitions_of(const PartitionEpochs& epochs) {
  Partitions partitions;
  partitions.reserve(epochs.size());
  for (const auto& [partition, epoch] : epochs) partitions.push_back(partition);
  return partitions;
}

Partitions to_sorted(std::vector<PartitionKey> partitions) {
  std::sort(partitions.begin(), partitions.end());
  partitions.erase(std::unique(partitions.begin(), partitions.end()), partitions.end());
  return partitions;
}

TopicNames to_sorted(std::vector<std::string_view> names) {
  std::sort(names.begin(), names.end());
  return {names.begin(), std::unique(names.begin(), names.end())};
}

}  // namespace muir::server::consumer
