#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "compat-tests/faults/simulation/cluster/cluster.h"

namespace muir::simulation {

// Checks that no log ends below a high watermark that it has had, also after a restart.  Only a compacted log that has
// been behind for delete.retention.ms may begin again, and a follower may cut a tail that is deleted or of which its
// leader has no batch left.
class ErasedReplicas {
 public:
  explicit ErasedReplicas(const Cluster& cluster) : cluster_(cluster) {}

  // Returns what the replica has erased.
  std::optional<std::string> check(const ReplicaState& state);
  // Notes the replicas that the cluster's image has removed.  Call it for each image.
  void follow_image();

  // These take the name of a partition, such as "orders-0".
  bool may_begin_again(std::string_view partition, NodeId broker) const;
  bool was_removed(std::string_view partition, NodeId broker) const;

 private:
  struct Progress {
    std::string name;
    Offset high_watermark{0};
    Time last_complete = now();    // It had all committed records then, or did not exist yet.
    std::string process;           // It had them.  Its successor cannot know that until it is in sync.
    std::int32_t first_epoch = 0;  // A broker with an earlier partition epoch has not learned of the last removal.
    std::int32_t last_epoch = 0;   // In the image.
  };

  bool may_have_missed_deletions(const TopicPartition& partition, const Progress& progress) const;

  const Cluster& cluster_;
  std::map<std::pair<TopicPartition, NodeId>, Progress> replicas_;
  std::map<TopicPartition, Offset> highest_starts_;
  // These come from the images, because a replica may be removed before it has reported a state.
  std::set<std::tuple<std::string, NodeId, Uuid>> assigned_;
  std::set<std::pair<std::string, NodeId>> removed_;
};

}  // namespace muir::simulation
