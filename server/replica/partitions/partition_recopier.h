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

  // Returns whether opening the log has found gaps or damage, and begin_restoring() was not called yet.
  bool needs_restoring() const {
    const storage::LogRecovery& found = core_.log->recovery();
    return !has_begun_restoring_ &&
           (core_.log->gaps().first() || !found.damaged_file.empty() || !found.shortened_files.empty());
  }
  // A follower with a gap does not fetch, and so stays out of the ISR, until allow_fetching().
  void begin_restoring() { has_begun_restoring_ = is_held_ = true; }
  void allow_fetching() { is_held_ = false; }

 private:
  struct PlannedRecopy {
    Offset from;
    std::int32_t partition_epoch = -1;  // In which the replica asked to leave the ISR.
    Instant deadline{};
  };

  bool are_others_enough() const;

  PartitionCore& core_;
  PartitionFailures& failures_;
  PartitionFollower& follower_;
  std::optional<PlannedRecopy> recopy_;
  bool has_begun_restoring_ = false;
  bool is_held_ = false;
};

}  // namespace muir::server
