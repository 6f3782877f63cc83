#pragma once

#include <string_view>

#include "storage/log/compaction/cleanable_log.h"
#include "storage/log/state/log_state.h"

namespace muir::storage {

// The log's side of compaction: describes the log to the cleaner, and installs the segments that the cleaner wrote.
// Owner: the Log.
class LogCompactor {
 public:
  explicit LogCompactor(LogState& state) : state_(state) {}
  LogCompactor(const LogCompactor&) = delete;

  // Both return copies, which the cleaner uses on other threads while the log changes.
  CleanableLog cleanable() const;
  ActiveProducers active_producers() const;

  // Puts a cleaned segment, whose files wait as ".cleaned", in the place of those that it was made of: a crash at any
  // time leaves the old ones, or is completed when the log is opened.  Fails with segments_changed when retention or a
  // truncation came first: then nothing was touched.  Any failure of the disk takes the log offline.
  Task<Result<void>> replace_segments(SegmentSwap swap);

  // Stores that the committed records have all tombstones and markers that this replica needs.  It does so when a part
  // of delete.retention.ms has passed, and returns the time at which it will do so again.  Fails as an append.
  Task<Result<std::int64_t>> note_all_deletions();
  // Returns the last time at which that is known to have been true.  `has_lost_records`: the log ended below its stored
  // high watermark.
  std::int64_t had_all_deletions_at_ms(bool has_lost_records) const;

 private:
  bool has_replaced(const SegmentSwap& swap) const;
  Task<Result<void>> swap_in(SegmentSwap swap);
  Task<Result<void>> remove_replaced(SegmentSwap swap);
  Task<Result<void>> rename_all(Offset base_offset, std::string_view from, std::string_view to);

  LogState& state_;
};

}  // namespace muir::storage
