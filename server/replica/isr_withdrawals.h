#pragma once

#include <chrono>
#include <functional>
#include <set>

#include "server/metadata/image/metadata_image.h"
#include "server/replica/directories/log_manager.h"
#include "server/replica/directories/periodic.h"
#include "server/replica/partitions/hosted_replicas.h"

namespace muir::server {

// Takes single replicas of this broker out of their ISRs, and so moves their leadership (ADR 070).  It assigns the
// replica to the directory LOST (KIP-858), which every controller treats as offline.  When the metadata shows that, it
// reports the real directory again; the replica then returns to the ISR as soon as it has caught up.
// Owner: the ReplicaManager; used on its shard.
class IsrWithdrawals {
 public:
  // Sends AssignReplicasToDirs, and returns whether the controller has accepted it.
  using Assign = std::function<Task<bool>(PartitionKey, Uuid directory)>;

  // The references outlive this object.
  IsrWithdrawals(Shard& shard, HostedReplicas& replicas, const LogManager& logs, Assign assign)
      : replicas_(replicas), logs_(logs), assign_(std::move(assign)), pauses_(shard) {}

  Task<void> withdraw(TopicIdPartition id);

  // Keeps the controller from electing the replicas that have lost records since a clean stop, where it still would:
  // as the last in-sync replica, or the last known leader.  They stay in LOST until another replica leads, all replicas
  // are offline, or this broker restarts.  Called before the broker is unfenced.  Fails with request_timed_out.
  Task<Result<void>> withhold_incomplete(MetadataImagePtr image, NodeId self);
  bool is_withheld(const PartitionKey& key) const { return withheld_.contains(key); }

  // Called for an open replica that the metadata has in the directory LOST.
  Task<void> restore_directory(PartitionKey key);

  void stop() { pauses_.stop(); }

 private:
  static constexpr std::chrono::seconds kRetryPause{1};

  Task<bool> withhold(PartitionKey key);

  HostedReplicas& replicas_;
  const LogManager& logs_;
  const Assign assign_;
  Periodic pauses_;
  std::set<PartitionKey> withheld_;
};

}  // namespace muir::server
