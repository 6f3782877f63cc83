#pragma once

#include "server/replica/partitions/partition_core.h"
#include "server/replica/partitions/partition_failures.h"
#include "wire/base/bytes.h"

namespace muir::server {

// Changes the log of a leader that a link copies from another cluster.  Each change fails with not_leader_or_follower
// unless leads_in() is true when its turn comes.
// Owner: the Partition.
class PartitionCopier {
 public:
  PartitionCopier(PartitionCore& core, PartitionFailures& failures) : core_(core), failures_(failures) {}
  PartitionCopier(const PartitionCopier&) = delete;

  // Returns whether the partition is a copy that this replica leads and serves in `leader_epoch`.
  bool leads_in(Epoch leader_epoch) const;
  // Returns whether it was truncated in the present leader epoch.
  bool awaits_epoch() const { return core_.awaits_epoch; }
  // Returns whether every in-sync replica is known to end where the leader does.
  bool is_settled() const;

  // Appends whole batches as they are.  Their epochs are below `leader_epoch`, and their offsets fit into a segment.
  Task<Result<void>> append(ByteView records, Epoch leader_epoch);
  // Removes everything from `offset` on, also committed records.  The partition then serves no request until it has a
  // new leader epoch, which makes followers and consumers check their positions.
  Task<Result<void>> truncate_to(Offset offset, Epoch leader_epoch);
  // Removes everything, and continues at `offset`, which is above the end.
  Task<Result<void>> restart_at(Offset offset, Epoch leader_epoch);

  // Waits for the changes that have begun.
  Task<void> await_changes();

 private:
  Task<void> note_removal();

  PartitionCore& core_;
  PartitionFailures& failures_;
};

}  // namespace muir::server
