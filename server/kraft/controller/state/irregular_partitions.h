#pragma once

#include "server/metadata/image/bucket_map.h"
#include "server/metadata/image/partition_key.h"
#include "server/metadata/image/topics_image.h"

namespace muir::server {

// An index of the partitions that have no leader, have another one than their preferred replica, or are being
// reassigned.  Periodic elections and lists of reassignments visit only these.  A value, as its owner, the
// ControllerState.
class IrregularPartitions {
 public:
  // Called after a record has created or changed the partition in `topics`.
  void update(const TopicsImage& topics, const PartitionKey& key);
  void remove_topic(const Uuid& topic_id);

  std::size_t size() const { return keys_.size(); }

  // Calls `visit(topic, index, partition)` for each, in the order of TopicsImage::by_id(), while it returns true.
  template <class Visit>
  void visit_while(const TopicsImage& topics, Visit visit) const {
    const TopicImage* topic = nullptr;
    for (const auto& entry : keys_) {
      const PartitionKey& key = entry.first;
      if (topic == nullptr || topic->id != key.topic_id) topic = topics.find(key.topic_id);
      if (!visit(*topic, key.partition, *topic->partition(key.partition))) return;
    }
  }

 private:
  BucketMap<PartitionKey, bool> keys_;  // Invariant: each is a partition of the image.
};

}  // namespace muir::server
