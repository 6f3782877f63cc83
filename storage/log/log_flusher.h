#pragma once

#include "storage/log/state/log_state.h"

namespace muir::storage {

// Syncs a log to stable storage, and does the disk work that must not delay an append.
// Owner: the Log.
class LogFlusher {
 public:
  explicit LogFlusher(LogState& state) : state_(state) {}
  LogFlusher(const LogFlusher&) = delete;

  // Everything appended before the call is on stable storage when it ends.  Calls that overlap share their syncs.
  Task<Result<void>> flush();
  // Does the same for the records below `offset`.
  Task<Result<void>> flush_up_to(Offset offset);
  // Returns whether flush.messages requires a flush.
  bool flush_is_due() const {
    return state_.log_end_offset - state_.flushed.recovery_point() >= state_.config.flush_messages;
  }

  // Syncs rolled segments, applies flush.ms, stores resume points, and removes the files whose delay is over.  The
  // owner of the log calls it periodically while has_timed_chores(), and soon after has_chores() became true.
  Task<Result<void>> do_chores();
  bool has_chores() const { return state_.flushed.has_unsynced_segments(); }
  bool has_timed_chores() const;
  // The next do_chores() removes deleted files without waiting for file.delete.delay.ms.
  void remove_deleted_files_soon() { state_.needs_space |= state_.trash.size() > 0; }

  // Flushes the log and stores a resume point.  A lack of space or of descriptors is no failure.
  Task<Result<void>> store_resume_point();

 private:
  Task<Result<void>> sync_segments(Offset begin, Offset end);

  LogState& state_;
  std::int64_t resume_point_ms_ = state_.clock.wall_ms();
};

}  // namespace muir::storage
