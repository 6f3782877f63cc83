#pragma once

#include <cstdint>
#include <vector>

#include "server/broker/share/acquisition.h"
#include "server/replica/partitions/partition.h"

namespace muir::server {

// Consecutive batches of a log: their offsets, and their bytes as a consumer gets them.
struct BatchesRead {
  std::vector<LogBatch> batches;
  std::vector<std::uint64_t> positions;  // In `file`: of each batch, and then the end of the last one.
  storage::FilePtr file;
  bool is_remote = false;  // They are, or would have been, from the remote store.

  // Returns the batches that have offsets in `range`.  There is at least one.
  storage::FileSlice slice_of(OffsetRange range) const;
};

// The part of a log that a share fetch needs.
struct BatchesWanted {
  OffsetRange offsets;
  std::uint64_t bytes_max = 0;
  bool at_least_one_batch = false;
  bool reads_committed = false;
  RemoteWait remote_wait = RemoteWait::always;
};

// Reads a log for one share partition, by the same path as Fetch.  A share fetch is limited by a number of records, so
// this reads about as many bytes as the last fetch needed, and more only if those are too few.  An encrypted log then
// decrypts little that is not sent.
// Owner: a SharePartition.
class BatchReader {
 public:
  // Returns the batches with these offsets, or fewer if the bytes, the segment or the visible records end before. Fails
  // as PartitionReader::read().  `partition` outlives the task.
  Task<Result<BatchesRead>> read(Partition& partition, BatchesWanted wanted);

 private:
  static constexpr std::uint64_t kReadBytesMin = 64 << 10;

  std::uint64_t read_bytes_ = kReadBytesMin;
};

}  // namespace muir::server
