#pragma once

#include <cstdint>

#include "server/replica/partitions/partition_core.h"
#include "storage/log/log.h"

namespace muir::server {

// Handles the errors of a partition's log: reports a failed disk, starts repairs, and leaves the ISR.
// Owner: the Partition.
class PartitionFailures {
 public:
  explicit PartitionFailures(PartitionCore& core) : core_(core) {}
  PartitionFailures(const PartitionFailures&) = delete;

  // Tells the ReplicaManager's shard about an error of the log, if it is one of the disk; yields it.  On a full disk,
  // or without its encryption key, the replica leaves the ISR if others can take over.
  Error failed(const Error& error);
  // The same for an error of a log that may have been replaced since.
  Error failed(const storage::Log& log, const Error& error);

  // Handles an error of reading `log`.  Succeeds if that was damage which is repaired now: the caller reads again.
  // Otherwise logs damage with its place, and fails as failed().
  Task<Result<void>> recover_from_read(const storage::Log& log, Error error, bool may_repair = true);

  // Asks the controller to remove this replica from the ISR, if other replicas can take over.
  void hand_over_to_others();
  // The same for the last in-sync replica, if the records at `damaged` are not committed and an eligible leader runs.
  // That one has all committed records (KIP-966).  As its follower this replica removes the damaged ones.
  void hand_over_to_eligible_leader(Offset damaged);

 private:
  PartitionCore& core_;
  Instant next_hand_over_{};       // Limits how often a leader hands over.
  std::int32_t left_isr_in_ = -1;  // The partition epoch in which the replica last asked to leave the ISR.
  bool has_failed_ = false;
};

}  // namespace muir::server
