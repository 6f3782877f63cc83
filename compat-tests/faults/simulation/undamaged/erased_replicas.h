#pragma once

#include <map>
#include <utility>

#include "compat-tests/faults/simulation/cluster/cluster.h"

namespace muir::simulation {

// Checks that no log ends below a high watermark that it has had, also after a restart.  Only a compacted log that has
// been behind for delete.retention.ms may begin again.
class ErasedReplicas {
 public:
  explicit ErasedReplicas(const Cluster& cluster) : cluster_(cluster) {}

  void check(const ReplicaState& state);
  // Notes the replicas that the cluster's image has removed.  Call it for each image.
  void follow_image();

 private:
  struct Progress {
    Offset high_watermark{0};
    Time last_complete = now();    // It had all committed records then, or did not exist yet.
    std::int32_t first_epoch = 0;  // A broker with an earlier partition epoch has not learned of the last removal.
    std::int32_t last_epoch = 0;   // In the image.
  };

  bool may_have_missed_deletions(const TopicPartition& partition, const Progress& progress) const;

  const Cluster& cluster_;
  std::map<std::pair<TopicPartition, NodeId>, Progress> replicas_;
};

}  // namespace muir::simulation
