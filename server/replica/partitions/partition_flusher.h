#pragma once

#include "server/replica/partitions/partition_core.h"
#include "server/replica/partitions/partition_failures.h"

namespace muir::server {

// Applies flush.messages on a leader: appended records count only when they are on stable storage.
//
// An append never waits for the disk.  One sync begins at the end of the loop turn and covers all records written so
// far; later records wait for the next sync.  After a sync the leader's end offset moves, and with it the high
// watermark (ADR 067).
// Owner: the Partition.
class PartitionFlusher {
 public:
  PartitionFlusher(PartitionCore& core, PartitionFailures& failures) : core_(core), failures_(failures) {}
  PartitionFlusher(const PartitionFlusher&) = delete;

  // Waits without a deadline until flush.messages is satisfied for the records below `end`, as acks=1 requires.  Fails
  // with kafka_storage_error, and with not_leader_or_follower if the records were removed.
  Task<Result<void>> await_flushed(Offset end);

  // Syncs all records so far, whatever flush.messages is.  Fails as the disk does.
  Task<Result<void>> sync_log();

  // Called after an append.  Passes the new end offset to the replication state, or notes that a sync must come first.
  void count_appended();
  // Called at the end of a loop turn.  Starts a sync if one is needed and none is in progress.
  void start_if_due() {
    if (owes_flush_ && !is_flushing_ && !core_.stopped)
      core_.host.shard.tasks().spawn("flush of a log", flush_appended());
  }
  // Syncs and counts all pending records, before a change of role.  The caller holds the turn of
  // PartitionCore::changes.
  Task<Result<void>> settle_appended();

 private:
  Task<void> flush_appended();
  void flush_failed(const Error& error);

  PartitionCore& core_;
  PartitionFailures& failures_;
  bool owes_flush_ = false;  // The log has records that count only after another sync.
  bool is_flushing_ = false;
};

}  // namespace muir::server
