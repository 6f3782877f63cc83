#pragma once

#include <algorithm>

#include "wire/base/ids.h"

namespace muir::storage {

// How much of a log is on stable storage, and what is to be synced next.
class FlushProgress {
 public:
  explicit FlushProgress(std::int64_t now_ms) : last_flush_ms_(now_ms) {}

  Offset recovery_point() const { return recovery_point_; }  // Everything below is on stable storage.
  void set_recovery_point(Offset offset) { recovery_point_ = offset; }

  // Returns the highest recovery point that a checkpoint may have at the next start.  It includes a flush in progress.
  // A truncation does not lower it, because a full disk may keep the old checkpoint.
  Offset checkpoint_max() const { return std::max(recovery_point_, checkpoint_max_); }
  void raise_checkpoint_max(Offset offset) { checkpoint_max_ = std::max(checkpoint_max_, offset); }

  // Everything below `end` has been synced.
  void flushed_up_to(Offset end, std::int64_t now_ms) {
    recovery_point_ = std::max(recovery_point_, end);
    last_flush_ms_ = now_ms;
  }
  // The segments below `base_offset` are complete, and a chore is to sync them.
  void rolled_at(Offset base_offset) { rolled_end_ = base_offset; }
  void truncated_to(Offset end) {
    raise_checkpoint_max(recovery_point_);
    recovery_point_ = std::min(recovery_point_, end);
    rolled_end_ = std::min(rolled_end_, end);
  }

  bool has_unsynced_segments() const { return rolled_end_ > recovery_point_; }
  // Up to where a chore syncs a log that ends at `log_end`: everything once flush.ms has passed.
  Offset due(Offset log_end, std::int64_t now_ms, std::int64_t flush_ms) const {
    const bool is_over = recovery_point_ < log_end && now_ms - last_flush_ms_ >= flush_ms;
    return is_over ? log_end : rolled_end_;
  }

 private:
  Offset recovery_point_{0};
  Offset checkpoint_max_{0};
  Offset rolled_end_{0};
  std::int64_t last_flush_ms_;
};

}  // namespace muir::storage
