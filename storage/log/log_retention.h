#pragma once

#include <cstdint>
#include <memory>

#include "storage/log/log_appender.h"
#include "storage/log/log_reader.h"
#include "storage/log/state/log_state.h"

namespace muir::storage {

class DeletableSegments;
enum class RetentionKind : std::uint8_t;

// Removes records from the start of a log: by time, by size and for DeleteRecords.
// Owner: the Log.
class LogRetention {
 public:
  LogRetention(LogState& state, LogAppender& appender, LogReader& reader)
      : state_(state), appender_(appender), reader_(reader) {}
  LogRetention(const LogRetention&) = delete;

  // Raises the log start offset, for DeleteRecords or to that of the leader, and returns by how much.  A lower offset
  // changes nothing.  Fails with offset_out_of_range above the high watermark.  The next delete_old_segments() removes
  // the segments below it.
  Task<Result<std::int64_t>> increment_log_start_offset(Offset offset);

  // Removes the segments that retention.ms, retention.bytes or the log start offset have passed, oldest first and only
  // below the high watermark, and returns their number.  LogFlusher::do_chores() removes their files after
  // file.delete.delay.ms.
  // A log that uploads its segments also applies local.retention.* to the uploaded ones, which keeps its log start.
  // Without `may_raise_start`, as on a follower, retention removes only records below the log start offset.
  Task<Result<std::size_t>> delete_old_segments(bool may_raise_start = true);

  // Raises the log start offset to the first local segment, when tiering is turned off.
  void drop_remote_part();

  // Adds all records below the log start to the newest kept log.  After `closes` that takes no more records.
  Task<Result<void>> complete_kept_log(bool closes);
  // Calls add_fetched_segment() while this log does not change the kept one.
  Task<Result<void>> fill_kept_log(std::string directory, Offset begin, Offset end);

  // --- for a log whose size counts against a limit

  // Rolls the active segment if it has `segment_bytes_min` and a sixteenth of the log, so that retention and compaction
  // leave little behind.  Also rolls it if all its records are deleted, or if most of its producers were removed.
  Task<Result<void>> roll_early(std::uint64_t segment_bytes_min);
  // Finds the position of the log start offset in its segment, for the following function.
  Task<void> locate_log_start();
  // Returns the bytes that are kept only because segments are deleted as a whole, or later: those below the log start
  // offset, or beyond retention.bytes unless the log uploads its segments.
  std::uint64_t surplus_bytes() const;
  // Returns the size of the closed segments that are past local.retention.*.
  std::uint64_t bytes_past_local_retention() const;

 private:
  struct StartPosition {
    std::weak_ptr<Segment> segment;
    Offset offset = kNoOffset;
    std::uint32_t position = 0;
  };

  std::uint64_t bytes_below_log_start() const;
  DeletableSegments deletable(RetentionKind kind, Offset end) const;
  Task<Result<std::size_t>> apply_limits(RetentionKind kind, Offset end);
  Task<Result<std::size_t>> delete_oldest(std::size_t count, RetentionKind kind);
  Task<Result<std::size_t>> delete_uploaded(std::size_t count);
  Task<Result<std::size_t>> remove_first(std::size_t count);
  void raise_log_start_offset(Offset offset);

  LogState& state_;
  LogAppender& appender_;
  LogReader& reader_;
  StartPosition start_;
};

}  // namespace muir::storage
