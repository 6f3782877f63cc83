#include "server/kraft/controller/state/replaced_replicas.h"

namespace muir::server {

bool is_missing_directory(const ClusterImage& cluster, NodeId broker, const Uuid& directory) {
  const BrokerRegistration* const registration = cluster.broker(broker);
  return registration != nullptr && !is_reserved_directory(directory) && !registration->has_online_dir(directory);
}

Replicas moved_from_missing_directory(const ClusterImage& cluster, const PartitionRegistration& before,
                                      const PartitionRegistration& after) {
  Replicas moved;
  for (const NodeId replica : after.replicas) {
    const Uuid former = before.directory_of(replica);
    if (former != after.directory_of(replica) && is_missing_directory(cluster, replica, former))
      moved.push_back(replica);
  }
  return moved;
}

void ReplacedReplicas::note(const MetadataImage& image, const wire::PartitionChangeRecord& change) {
  const std::pair key(change.topic_id, PartitionId{change.partition_id});
  if (!change.directories && !by_partition_.contains(key)) return;
  const PartitionRegistration* const before = image.topics.find(key.first, key.second);
  if (before == nullptr) return;
  const auto after = before->merge(change);
  if (!after) return;
  Replicas replaced = of(key.first, key.second);
  for (const NodeId replica : moved_from_missing_directory(image.cluster, *before, *after))
    if (!contains(replaced, replica)) replaced.push_back(replica);
  std::erase_if(replaced, [&](NodeId id) { return contains(after->isr, id) || !contains(after->replicas, id); });
  if (replaced.empty()) {
    by_partition_.erase(key);
  } else {
    by_partition_.set(key, std::move(replaced));
  }
}

void ReplacedReplicas::remove_topic(const Uuid& topic_id) {
  for (;;) {
    const auto first = by_partition_.lower_bound(std::pair(topic_id, PartitionId{0}));
    if (first == by_partition_.end() || first->first.first != topic_id) return;
    const auto key = first->first;
    by_partition_.erase(key);
  }
}

Replicas ReplacedReplicas::of(const Uuid& topic_id, PartitionId partition) const {
  const Replicas* const replaced = by_partition_.find(std::pair(topic_id, partition));
  return replaced == nullptr ? Replicas() : *replaced;
}

}  // namespace muir::server
