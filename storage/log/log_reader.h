#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "storage/log/batches/aborted_txn.h"
#include "storage/log/batches/corrupt_batch.h"
#include "storage/log/state/log_state.h"

namespace muir::storage {

// Whole batches to be sent, and where they begin.
struct LogSlice {
  FileSlice bytes;                   // Empty (no file) when there is nothing to read yet.
  Offset base_offset = kNoOffset;    // Of the first batch; may be below the offset that was asked for.
  Offset segment = kNoOffset;        // The base offset of the segment that was looked into; -1: none was.
  std::uint64_t readable_bytes = 0;  // The size that `bytes` would have without a limit.
  bool has_later_segment = false;    // The upper bound of the read is beyond this segment.
};

// A record's place by its time, as ListOffsets answers it.
struct TimestampedOffset {
  std::int64_t timestamp = kNoTimestamp;
  Offset offset = kNoOffset;
  Epoch leader_epoch = kNoEpoch;

  bool operator==(const TimestampedOffset&) const = default;
};

// Finds the batches, aborted transactions and timestamps of a log.  Reads see only complete appends, and wait only for
// a truncation.
// Owner: the Log.
class LogReader {
 public:
  explicit LogReader(LogState& state) : state_(state) {}
  LogReader(const LogReader&) = delete;

  // Whole batches from the one that contains `from`, all from one segment, up to `bytes_max` bytes and to the batch
  // that contains `upper_bound`.  With `at_least_one_batch` the first is returned whatever its size (KIP-74).  Empty
  // when there is nothing below `upper_bound` yet.  Ready without I/O at the tail, where all is fresh.  Of anything
  // else the CRCs are computed first, unless they were since the bytes are in memory (ADR 069); where one is wrong the
  // slice ends.  Fails with offset_out_of_range, corrupt_batch and corrupt_segment: then corruption() says where.
  Io<LogSlice> read(Offset from, std::uint64_t bytes_max, bool at_least_one_batch, Offset upper_bound);

  // Returns the original batches of a slice from read(), which has them as they are stored.  That is the slice itself
  // unless the log is encrypted; then see LogEncryption::decrypt().  Fails as read(), and with key_missing and
  // wrong_key, as appends to an encrypted log do.
  Io<FileSlice> decrypt(LogSlice slice, bool at_least_one_batch);

  // Replaces the bytes of a slice from read() by the log's RecentCopy of them.  Returns false if there is none.
  bool use_recent_copy(LogSlice& slice) const;

  // Returns the place of the damage that was found last.
  const CorruptBatch& corruption() const { return corruption_; }

  // Returns the aborted transactions that overlap [from, upper), ordered by the offsets of their markers.  The result
  // may contain others too.
  Task<Result<std::vector<AbortedTxn>>> aborted_transactions(Offset from, Offset upper);
  // Those that a read_committed reader needs for `slice`, which it read from `from`: exactly what Kafka tells it, as
  // far as the sparse index knows where the slice ends.  Ready without I/O where there are none.
  Io<std::vector<AbortedTxn>> aborted_transactions_in(const LogSlice& slice, Offset from);

  // The first record at or after log_start_offset with at least `timestamp`, of the first segment that ever had one.
  Task<Result<std::optional<TimestampedOffset>>> offset_for_timestamp(std::int64_t timestamp);
  // The first record that has the largest timestamp of the log (KIP-734); nothing in an empty log.
  Task<Result<std::optional<TimestampedOffset>>> offset_of_max_timestamp();
  TimestampedOffset earliest_offset() const;  // EARLIEST (-2): its epoch only where the epoch is still known.
  TimestampedOffset latest_offset() const;    // The log end offset, with the latest epoch.
  // Checks the largest timestamp of the first `count` segments, which may come from a damaged index.  Fails as read().
  Task<Result<void>> check_max_timestamps(std::size_t count = SIZE_MAX);

 private:
  std::optional<LogSlice> read_from_memory(Offset from, std::uint64_t bytes_max, Offset upper_bound) const;
  Task<Result<void>> await_truncation();
  Task<Result<LogSlice>> read_between_truncations(Offset from, std::uint64_t bytes_max, bool at_least_one_batch,
                                                  Offset upper_bound);
  Task<Result<LogSlice>> read_from_disk(Offset from, std::uint64_t bytes_max, bool at_least_one_batch,
                                        Offset upper_bound);
  Task<Result<LogSlice>> hand_out(std::shared_ptr<Segment> segment, Offset segment_end_offset, LogSlice slice,
                                  Offset asked);
  Task<Result<FileSlice>> decrypt_stored(LogSlice slice, bool at_least_one_batch);
  Task<Result<std::vector<AbortedTxn>>> collect_aborted_in(LogSlice slice, Offset from);
  Error read_failed(const Segment& segment, Offset asked, Error error);

  LogState& state_;
  CorruptBatch corruption_;
};

}  // namespace muir::storage
