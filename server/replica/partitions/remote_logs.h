#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "server/replica/partitions/partition_read.h"
#include "storage/log/log_reader.h"
#include "wire/base/task.h"

namespace muir::server {

class Partition;

struct RemoteRead {
  storage::FileSlice records;  // Empty if the store is slow, or if a quota or a limit is reached.
  std::vector<AbortedTransaction> aborted;
  std::optional<Offset> continues_at;  // An earlier compaction has left no record before this offset of the local log.
};

// Gives partitions the records below their local log start (KIP-405).  Called on the shard of the partition, which the
// caller keeps alive.  Calls fail with replica_not_available while the remote metadata is loading, with
// kafka_storage_error if the store fails, and with corrupt_batch.
class RemoteLogs {
 public:
  // Returns batches of one segment below `upper_bound`.  Fails with offset_out_of_range if no segment has the offset.
  virtual Task<Result<RemoteRead>> read(Partition& partition, PartitionFetch fetch, Offset upper_bound,
                                        bool reads_committed) = 0;

  // Returns the first remote record with at least `timestamp`.  Fails with request_timed_out.
  virtual Task<Result<std::optional<storage::TimestampedOffset>>> offset_for(Partition& partition,
                                                                             std::int64_t timestamp,
                                                                             LookupTime time) = 0;

  // Makes a follower's log continue after a remote segment, because its leader no longer has the next record locally.
  // Returns after one attempt, and logs a failure.
  virtual Task<void> rebuild_follower(Partition& partition, Offset leader_log_start) = 0;

  // Returns a snapshot of the producers before the first local segment.  It is empty if the store lacks those records.
  virtual Task<Result<OwnedBytes>> first_producers(Partition& partition) = 0;

 protected:
  ~RemoteLogs() = default;
};

}  // namespace muir::server
