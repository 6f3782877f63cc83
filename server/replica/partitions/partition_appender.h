#pragma once

#include <span>
#include <vector>

#include "server/replica/partitions/partition_core.h"
#include "server/replica/partitions/partition_failures.h"
#include "server/replica/partitions/partition_flusher.h"
#include "server/replica/partitions/queued_append.h"
#include "wire/base/bytes.h"

namespace muir::server {

// Appends the records of producers and coordinators on the leader, and waits until they are committed.
// Owner: the Partition.
class PartitionAppender {
 public:
  PartitionAppender(PartitionCore& core, PartitionFailures& failures, PartitionFlusher& flusher)
      : core_(core), failures_(failures), flusher_(flusher) {}
  PartitionAppender(const PartitionAppender&) = delete;

  // Appends to the log of the leader, in the order of the calls.  `all_in_sync` (acks=-1): refuses at once what
  // min.insync.replicas would not let commit.  `records` stays alive and untouched until the task has ended.
  // Fails with not_leader_or_follower, not_enough_replicas, or what the log said.  Fails with offset_out_of_range if
  // `required_end` is given and the log ends elsewhere.
  Task<AppendResult> append(MutableByteView records, bool all_in_sync, storage::AppendOrigin origin,
                            storage::TransactionChecks checks = {}, Offset required_end = kNoOffset);
  // Does the same at the end of the loop turn, so that one write serves all appends of the turn (ADR 115).  Keeps the
  // order of the calls.  The caller must await `queued`.
  void submit(QueuedAppend& queued);

  // Called before the coordinator is asked whether this partition belongs to a transaction (KIP-890).  Returns what
  // append() has to check afterwards.  Fails with not_leader_or_follower or invalid_producer_epoch.
  Result<storage::TransactionChecks> begin_verification(const storage::UnverifiedBatch& batch);

  // Waits until every in-sync replica has everything below `end`.  Fails with request_timed_out,
  // not_enough_replicas_after_append, and not_leader_or_follower if leadership was lost at any time since the epoch
  // `appended_in`: other records may have these offsets now.
  Task<Result<void>> await_committed(Offset end, Epoch appended_in, Instant deadline);

  // Returns whether each in-sync follower has all records that this leader has accepted with acks=0 or 1.  If so, it
  // accepts no further ones in this leader epoch.  Fails with not_leader_or_follower.
  Task<Result<bool>> begin_hand_over();

 private:
  Task<void> append_queued();
  Task<void> append_in_turn(std::span<QueuedAppend* const> appends);
  Result<void> admit(const QueuedAppend& queued) const;
  void set_result(QueuedAppend& queued) const;

  PartitionCore& core_;
  PartitionFailures& failures_;
  PartitionFlusher& flusher_;
  std::vector<QueuedAppend*> queued_;  // While it is not empty, a task waits to append them.
};

}  // namespace muir::server
