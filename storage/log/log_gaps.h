#pragma once

#include <memory>
#include <optional>
#include <string_view>

#include "storage/log/log_appender.h"
#include "storage/log/log_state.h"

namespace muir::storage {

// An empty file "<end of the gap>.gap" remembers a gap of a compacted log, where offsets do not show it.
inline constexpr std::string_view kGapSuffix = ".gap";

// Fills the gaps that opening a log has found with batches of another replica.  Until then reads in a gap fail with
// corrupt_segment, and the log is neither compacted nor uploaded.
// Owner: the Log.
class LogGaps {
 public:
  LogGaps(LogState& state, LogAppender& appender) : state_(state), appender_(appender) {}
  LogGaps(const LogGaps&) = delete;

  // Returns the first gap that ends above `offset`.
  std::optional<LogGap> first(Offset offset = kNoOffset) const {
    return state_.gaps.empty() ? std::nullopt : state_.gap_after(offset);
  }

  // Returns whether `batch` is intact, lies in `gap`, and is of the leader epoch that this log had there (KIP-101).
  bool belongs_into(const LogGap& gap, const wire::BatchView& batch) const;

  // Stores batches that belong into `gap` as a new segment, durably.  The gap then begins at `next`, the offset after
  // them.  Fails with segments_changed if `gap` is no longer the first, or as an append.
  Task<Result<void>> fill(LogGap gap, OwnedBytes batches, Offset next);

  // Lets readers skip `gap`, because no replica has records there.
  Task<Result<void>> dismiss(LogGap gap);

 private:
  Task<Result<std::shared_ptr<Segment>>> write_segment(Offset base_offset, ByteView stored);
  Task<Result<void>> build_indexes(Segment& segment);
  Task<Result<void>> insert(std::shared_ptr<Segment> segment, LogGap gap, Offset next);

  LogState& state_;
  LogAppender& appender_;
};

}  // namespace muir::storage
