#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "server/replica/partitions/partition_core.h"
#include "storage/log/log.h"

namespace muir::server {

// Replaces a partition's log with its future replica in another log directory (AlterReplicaLogDirs).
// Owner: the Partition.
class PartitionMover {
 public:
  explicit PartitionMover(PartitionCore& core) : core_(core) {}
  PartitionMover(const PartitionMover&) = delete;

  using FuturePtr = std::shared_ptr<FutureReplica>;
  // Opens the log again under its live name, after its directory `from` is closed.
  using Promote = std::function<Task<Result<std::unique_ptr<storage::Log>>>(std::string from)>;

  // Returns null unless a move is in progress.
  const FuturePtr& future() const { return core_.future; }
  void set_future(FuturePtr future);

  // Blocks appends, copies the remaining records, and swaps the logs.  Returns the old log, which readers may still
  // use.  Fails with move_cancelled if `future` was replaced, and otherwise as FutureReplica does; then the old log
  // stays in use.
  Task<Result<std::shared_ptr<storage::Log>>> promote_future(FuturePtr future, std::uint64_t bytes_max,
                                                             Promote promote);
  // Cancels the move and returns the future replica, which the caller discards.  Returns null if there was none, or if
  // it has already replaced the log.
  Task<FuturePtr> give_up_future();

 private:
  PartitionCore& core_;
};

}  // namespace muir::server
