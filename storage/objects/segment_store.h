#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "storage/disk/disk.h"
#include "storage/log/batches/aborted_txn.h"
#include "storage/stores/object_store.h"
#include "storage/tiering/remote_segment.h"
#include "wire/record/decompression_limits.h"

namespace muir::storage {

class LogCipher;

// Identifies a remote segment, and the tenant whose share of caches and transfers it uses.
struct SegmentAddress {
  RemotePartition partition;
  RemoteSegment segment;
  std::string tenant;  // Empty for other topics.
};

// The content of an upload.  Reads of the files complete on the calling thread.  A slice without a file is empty.
struct SegmentUpload {
  FileSlice log;
  FileSlice offset_index;
  FileSlice time_index;
  FileSlice transaction_index;
  OwnedBytes producer_snapshot;
  std::string leader_epochs;
  bool is_encrypted_at_rest = false;  // Every batch is encrypted, so a plain one that comes back is damage.
  std::string lineage;                // Identifies the cluster.
  // Called before each piece with its size.  May block for a quota.  Returns false to cancel the upload.
  std::function<bool(std::size_t)> admit;
};

struct RemoteRange {
  Offset from;
  Offset upper_bound;  // No batch that ends at or after it is returned.
  std::uint64_t bytes_max = 0;
  bool at_least_one_batch = false;
  std::shared_ptr<const LogCipher> cipher;  // Null unless the log is encrypted at rest.
  std::vector<RemoteSegment> following;     // The next segments of the log, for read-ahead.
  bool skips_decryption = false;            // read() returns batches that are encrypted at rest as they are stored.
};

struct RemoteBatches {
  FileSlice records;  // Whole, verified and decrypted batches in a MemoryFile.  May be empty.
  // The segment has no batch between `from` and the upper bound, because the log was compacted earlier.
  bool is_past_last_batch = false;
  // The offset up to which Apache Kafka lists aborted transactions for this read, and at least the end of `records`.
  // Set only if `wants_aborted_bound` was.
  Offset aborted_bound = kNoOffset;
};

struct RemoteTimestamp {
  std::int64_t timestamp = 0;
  Offset offset;
  Epoch leader_epoch;
};

// The state of a log at the end of a segment, as it was uploaded.
struct SegmentEndState {
  OwnedBytes producer_snapshot;
  std::string leader_epochs;
};

// Writes and reads segments as objects.  Format: storage/objects/remote-segment.md.
// Any thread but a shard may call it.  Each call blocks.  The memory of caches and of returned records is bounded.
class SegmentStore {
 public:
  virtual ~SegmentStore() = default;

  // Verifies each batch on its way, and returns the custom metadata.  After a failure the caller calls remove().
  virtual StoreResult<std::optional<OwnedBytes>> upload(const SegmentAddress& address, const SegmentUpload& upload) = 0;
  // Succeeds if the objects do not exist.
  virtual StoreResult<> remove(const SegmentAddress& address) = 0;

  // Returns batches from the first one that ends at or after `range.from`, up to the first damaged one.
  virtual StoreResult<RemoteBatches> read(const SegmentAddress& address, const RemoteRange& range,
                                          bool wants_aborted_bound) = 0;
  // Returns the entries of the transaction index.
  virtual StoreResult<std::shared_ptr<const std::vector<AbortedTxn>>> aborted(const SegmentAddress& address) = 0;
  // Returns the first record in the range that has at least `timestamp`.  Ignores the range's limit of bytes.
  virtual StoreResult<std::optional<RemoteTimestamp>> find(const SegmentAddress& address, const RemoteRange& range,
                                                           std::int64_t timestamp,
                                                           wire::DecompressionLimits limits) = 0;
  virtual StoreResult<SegmentEndState> end_state(const SegmentAddress& address) = 0;

  // Makes running and later calls fail soon.  Does not block.
  virtual void cancel() = 0;
};

}  // namespace muir::storage
