#pragma once

#include <optional>

#include "server/replica/partitions/partition_core.h"
#include "server/replica/partitions/partition_failures.h"
#include "server/replica/partitions/partition_follower.h"

namespace muir::server {

// What a follower has to do about damage before its next fetch.
enum class Recopy {
  none,          // Fetch as usual.
  leaving_isr,   // Do not fetch: the leader would take this replica back into the ISR.
  may_truncate,  // Call truncate_for_recopy().
};

// Handles damage that could not be repaired: the replica leaves the ISR and copies that part of its log again (ADR
// 069).
// Owner: the Partition.
class PartitionRecopier {
 public:
  PartitionRecopier(PartitionCore& core, PartitionFailures& failures, PartitionFollower& follower)
      : core_(core), failures_(failures), follower_(follower) {}
  PartitionRecopier(const PartitionRecopier&) = delete;

  // Leaves the ISR, in order to remove the records from `offset` on and to fetch them again.
  void copy_again_from(Offset offset);
  // Returns what a follower has to do before its next fetch.  Gives up if the other replicas cannot do without it.
  Recopy check_recopy();
  // Removes the records to copy again.  Fails with not_leader_or_follower unless check_recopy() returns may_truncate.
  Task<Result<void>> truncate_for_recopy();

  // Returns the high watermark of the checkpoint if the log ended below it, until the replica leads or has caught up.
  Offset lost_end() const { return core_.lost_end; }

  bool is_planned() const;  // Returns whether copy_again_from() is in progress.
  // Returns whether this replica could leave the ISR without becoming an eligible leader.
  bool are_others_enough() const;

  // Returns the repairs of the shard, or null.
  LogRepairs* repairs() const { return core_.host.repairs ? core_.host.repairs() : nullptr; }
  RemoteLogs* remote_logs() const { return core_.host.remote_logs; }
  // Begins to fill the gaps of the log, if it has some.  A follower does not fetch, and so stays out of the ISR, until
  // they are filled or allow_fetching() is called.
  void restore_gaps();
  void allow_fetching() { is_held_ = false; }
  // Rebuilds a transaction index in which a read has found damage.  The reader has to retry.
  Task<void> rebuild_transaction_index();

  // Returns whether the leader has shown its records from `offset` on to be intact, so that a follower may remove its
  // own.  Otherwise it begins that check, and the follower does not fetch until end_check().
  bool may_discard_from(Offset offset);
  void end_check(bool is_intact);

 private:
  struct PlannedRecopy {
    Offset from;
    std::int32_t partition_epoch = -1;  // In which the replica asked to leave the ISR.
    Instant deadline{};
  };
  struct LeaderCheck {
    Offset from;
    Epoch leader_epoch;
    std::optional<bool> is_intact;  // Nothing while it runs.
  };

  PartitionCore& core_;
  PartitionFailures& failures_;
  PartitionFollower& follower_;
  std::optional<PlannedRecopy> recopy_;
  std::optional<LeaderCheck> check_;
  bool is_held_ = false;
};

}  // namespace muir::server
