#pragma once

#include <cstdint>

#include "server/replica/partitions/partition_core.h"
#include "server/replica/partitions/partition_failures.h"
#include "server/replica/partitions/partition_flusher.h"

namespace muir::server {

// Applies the controller's decisions about the leader and the ISR of a partition.
// Owner: the Partition.
class PartitionRoles {
 public:
  PartitionRoles(PartitionCore& core, PartitionFailures& failures, PartitionFlusher& flusher)
      : core_(core), failures_(failures), flusher_(flusher) {}
  PartitionRoles(const PartitionRoles&) = delete;

  // Both wait for the appends in progress and for their sync.  They fail if the partition is stopped or its log fails.
  Task<Result<void>> become_leader(storage::PartitionRegistration registration);
  Task<Result<void>> become_follower(storage::PartitionRegistration registration);

  // Both take the controller's response to PartitionHost::propose_isr.
  void isr_decided(std::uint64_t proposal_id, const storage::IsrDecision& decision);
  void isr_refused(std::uint64_t proposal_id, storage::IsrRefusal refusal);
  // Proposes to remove lagging followers from the ISR.  Called every half of replica.lag.time.max.ms.
  void check_isr();

 private:
  PartitionCore& core_;
  PartitionFailures& failures_;
  PartitionFlusher& flusher_;
};

}  // namespace muir::server
