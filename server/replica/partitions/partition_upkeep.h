#pragma once

#include "server/replica/partitions/partition_core.h"
#include "server/replica/partitions/partition_failures.h"

namespace muir::server {

// Deletes the old records of a partition and runs the background work of its log.  Failures of the disk go to
// PartitionHost::log_failed.
// Owner: the Partition.
class PartitionUpkeep {
 public:
  PartitionUpkeep(PartitionCore& core, PartitionFailures& failures) : core_(core), failures_(failures) {}
  PartitionUpkeep(const PartitionUpkeep&) = delete;

  // Moves the log start to `offset` (-1: the high watermark) and waits for the live replicas to follow.  The low
  // watermark, which is at least that.  Fails with not_leader_or_follower, policy_violation, offset_out_of_range and
  // request_timed_out.  The last also occurs if note_undelete() was called since the caller has chosen a note at
  // `noted_at`, because the records would not return with that note.
  Task<Result<Offset>> delete_records(Offset offset, Instant deadline, Instant noted_at = Instant::max());
  // Called when an undelete prepares the records that were removed so far.
  void note_undelete() { undelete_at_ = core_.host.shard.clock().now(); }
  // Raises the log start at once.  Fails with offset_out_of_range above the high watermark.
  Task<Result<void>> raise_log_start(Offset offset);
  // Deletes the segments that are past retention.
  Task<void> apply_retention();
  // Makes the log as small as whole segments allow, because its size counts against a limit.  See
  // LogRetention::roll_early().  The retention of a compacted log is left to the cleaner.
  Task<void> trim(std::uint64_t segment_bytes_min);

  // Closes the active segment if LogTiering::must_roll() says so.
  Task<void> roll_for_upload(std::int64_t age_ms, std::int64_t held_ms);

  // Runs LogFlusher::do_chores(), unless it is already running.
  Task<void> do_chores();
  // Called at the end of a loop turn.  Starts do_chores() if a rolled segment needs a sync.
  void start_if_due() {
    if (core_.log->flusher().has_chores() && !core_.stopped && !is_doing_chores_)
      core_.host.shard.tasks().spawn("chores of a log", do_chores());
  }

 private:
  PartitionCore& core_;
  PartitionFailures& failures_;
  bool is_doing_chores_ = false;
  Instant undelete_at_ = Instant::min();
};

}  // namespace muir::server
