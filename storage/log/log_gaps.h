#pragma once

#include <memory>
#include <optional>
#include <string_view>

#include "storage/log/log_appender.h"
#include "storage/log/state/log_state.h"

namespace muir::storage {

// Fills the gaps of a log with batches of another replica.  Until then reads in a gap fail with
// corrupt_segment, and the log is neither compacted nor uploaded.
// Owner: the Log.
class LogGaps {
 public:
  LogGaps(LogState& state, LogAppender& appender) : state_(state), appender_(appender) {}
  LogGaps(const LogGaps&) = delete;

  // Tells whether the log has other replicas.  Only then damage becomes a gap.
  void enable(bool has_other_replicas) { state_.fills_gaps = has_other_replicas; }
  // Returns all gaps, also those below the log start.  One can be empty: then its surroundings are in doubt.
  const std::vector<LogGap>& all() const { return state_.gaps; }
  // Returns the offset up to which compaction may have left gaps.  A gap that ends above it proves a loss.
  Offset skips_end() const { return state_.mark.skips_end(); }
  // Returns whether the sequences and transactions of producers are unknown because of a gap.
  bool hide_producers() const { return state_.has_gap_in_producers(); }
  bool lack_first_producers() const { return state_.lacks_first_producers(); }
  // Returns the first gap that ends above `offset`.
  std::optional<LogGap> first(Offset offset = kNoOffset) const {
    return state_.gaps.empty() ? std::nullopt : state_.gap_after(offset);
  }

  // Returns whether `batch` is intact and lies in `gap`.
  bool lies_in(const LogGap& gap, const wire::BatchView& batch) const;
  // Returns the base offset of a segment in whose transaction index a read has found damage.
  std::optional<Offset> damaged_transaction_index() const;
  // Rebuilds the indexes of the segment of `offset`, and makes gaps of its damaged batches.  Fails as an append.
  Task<Result<void>> cut_out_damage(Offset offset);

  // Stores batches that lie in `gap` as a new segment, durably.  The gap then begins at `next`, the offset after
  // them.  Fails with segments_changed if `gap` is no longer the first, or as an append.
  Task<Result<void>> fill(LogGap gap, OwnedBytes batches, Offset next);

  // Stores the snapshot that lack_first_producers() misses.  Fails with segments_changed unless the first segment
  // begins at `offset`.
  Task<Result<void>> restore_first_producers(Offset offset, OwnedBytes snapshot);

  // Lets readers skip `gap`, because no replica has records there.
  Task<Result<void>> dismiss(LogGap gap);

 private:
  LogState& state_;
  LogAppender& appender_;
};

}  // namespace muir::storage
