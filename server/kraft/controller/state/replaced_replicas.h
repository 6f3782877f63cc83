#pragma once

#include <utility>

#include "server/metadata/image/bucket_map.h"
#include "server/metadata/image/metadata_image.h"

namespace muir::server {

// Returns whether `directory` names a log directory that the broker does not have online: it has failed, or was
// removed.
bool is_missing_directory(const ClusterImage& cluster, NodeId broker, const Uuid& directory);

// The replicas that have moved from a missing directory to another one, and have not been in sync since.  They began
// again without records.  No record of Kafka has a field for this, so it is derived from the log, and a snapshot loses
// it.  Only unclean elections need it: ISR and ELR keep such a replica from all others.  A value, as its owner, the
// ControllerState.
class ReplacedReplicas {
 public:
  // Called before `change` is applied to `image`.
  void note(const MetadataImage& image, const wire::PartitionChangeRecord& change);
  void remove_topic(const Uuid& topic_id);

  Replicas of(const Uuid& topic_id, PartitionId partition) const;

 private:
  BucketMap<std::pair<Uuid, PartitionId>, Replicas> by_partition_;  // No value is empty.
};

// Returns the replicas that have a missing directory in `before` and another one in `after`.
Replicas moved_from_missing_directory(const ClusterImage& cluster, const PartitionRegistration& before,
                                      const PartitionRegistration& after);

}  // namespace muir::server
