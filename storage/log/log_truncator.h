#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "storage/log/state/log_state.h"

namespace muir::storage {

// The state that the records of a tiered log below an offset leave behind.  A replica can continue from there without
// having these records.
struct LogPrefix {
  Offset log_start_offset;
  Offset end_offset;
  LeaderEpochs epochs;
  OwnedBytes producer_snapshot;
};

// Removes records from the end of a log.  Appends, flushes and reads wait until it is done.
// Owner: the Log.
class LogTruncator {
 public:
  explicit LogTruncator(LogState& state) : state_(state) {}
  LogTruncator(const LogTruncator&) = delete;

  // Removes everything from the batch that contains `offset` on, or, with an offset below the first segment,
  // everything; returns how many offsets that were.  Lowers the log start offset, the high watermark and the recovery
  // point where they were above; the caller then writes the recovery point checkpoint, before anything is appended.
  // A tiered log that loses all its segments ends at its log start, and gets its remote part again from the leader.
  Task<Result<std::int64_t>> truncate_to(Offset offset);

  // Removes everything; the next offset is `offset`, the log start offset the same or `log_start_offset`.
  Task<Result<void>> truncate_fully_and_start_at(Offset offset, std::optional<Offset> log_start_offset = std::nullopt);

  // Removes everything, and continues a tiered log at the end of `prefix`.  After a failure or a crash the log may be
  // empty instead.  Fails with corrupt_snapshot, and with offset_out_of_range if the log is not tiered.
  Task<Result<void>> start_after(LogPrefix prefix);

  // Returns the lowest offset that the log was truncated to since the last call.  The records above it are not cleaned,
  // even if the cleaner's checkpoint is higher.
  std::optional<Offset> take_lowest_truncation() { return std::exchange(lowest_truncation_, std::nullopt); }
  // Called when the log is open.  Cleaning raises the mark first, so a higher checkpoint is of files that were replaced
  // by older ones.  The mark therefore counts as a truncation.
  void limit_cleaned_part() {
    if (state_.mark.exists()) lowest_truncation_ = state_.mark.skips_end();
  }

 private:
  Task<Result<std::int64_t>> truncate_in_turn(Offset offset);
  Task<Result<void>> truncate_fully_in_turn(Offset offset, Offset log_start_offset);
  Task<Result<void>> store_prefix(const LogPrefix& prefix);
  Task<Result<void>> move_empty_log_to(Offset offset);
  void begin_truncation(Offset offset);
  void end_truncation();
  Task<Result<void>> rebuild_producers();

  LogState& state_;
  std::optional<Offset> lowest_truncation_;
};

}  // namespace muir::storage
