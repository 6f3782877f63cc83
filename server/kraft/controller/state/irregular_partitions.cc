#include "server/kraft/controller/state/irregular_partitions.h"

namespace muir::server {

void IrregularPartitions::update(const TopicsImage& topics, const PartitionKey& key) {
  const PartitionRegistration* const partition = topics.find(key.topic_id, key.partition);
  if (partition != nullptr &&
      (!partition->has_leader() || !partition->has_preferred_leader() || partition->is_reassigning())) {
    keys_.set(key, true);
  } else {
    keys_.erase(key);
  }
}

void IrregularPartitions::remove_topic(const Uuid& topic_id) {
  for (;;) {
    const auto first = keys_.lower_bound(PartitionKey{topic_id, PartitionId{0}});
    if (first == keys_.end() || first->first.topic_id != topic_id) return;
    const PartitionKey key = first->first;
    keys_.erase(key);
  }
}

}  // namespace muir::server
