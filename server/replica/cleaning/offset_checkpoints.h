#pragma once

#include <vector>

#include "server/replica/cleaning/due_partitions.h"
#include "server/replica/directories/log_manager.h"

namespace muir::server {

// Brings the offsets of the hosted partitions into the checkpoint files of the log directories.  It reads only those of
// the partitions that have moved, and writes a file only if one of its offsets has changed.  A caller that needs the
// offsets of its own loop turn in a file calls Partition::log_moved() first.
// Owner: the ReplicaManager; used on its shard.
class OffsetCheckpoints {
 public:
  // Both outlive this object.
  OffsetCheckpoints(HostedReplicas& replicas, LogManager& logs);

  Task<void> write_high_watermarks();
  // Writes the recovery points and the log start offsets.
  Task<void> write_log_offsets();
  // Reads all partitions and writes all files.  For a clean stop: closing a log does not count as a move.
  Task<void> write_all();

  // Returns how often the offsets of a partition were read.
  std::uint64_t visits() const { return visits_; }

 private:
  Task<void> collect();
  Task<void> write_if_changed(OffsetFile file);

  HostedReplicas& replicas_;
  LogManager& logs_;
  std::vector<DuePartitions> due_;  // By shard; used by the holder of the turn of LogManager::checkpoint_order().
  std::uint64_t visits_ = 0;
};

}  // namespace muir::server
