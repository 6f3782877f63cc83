#pragma once

#include <cstdint>
#include <cstdlib>
#include <optional>

#include "storage/disk/disk.h"

namespace muir::storage {

// Notices by the size and the time of a segment's file that another program has written to it.  Such bytes are in the
// page cache, so nothing else would make a reader verify them again (ADR 069).
class OutsideChanges {
 public:
  static constexpr std::int64_t kQuietMs = 10;  // Readers at the tail come sooner after an append, and check nothing.
  static constexpr std::int64_t kCheckIntervalMs = 100;

  // The file is as this process knows it, and was written at this time or before.
  void written(std::int64_t at_ms) { written_ms_ = at_ms; }

  // Returns whether a reader should look at the status of the file now.
  bool is_check_due(std::int64_t now_ms, bool is_active) const {
    if (is_active && std::abs(now_ms - written_ms_) < kQuietMs) return false;
    return std::abs(now_ms - checked_ms_) >= kCheckIntervalMs;
  }
  void checked(std::int64_t now_ms) { checked_ms_ = now_ms; }

  // Returns true once for each change.  `size_bytes` is what the segment has written.
  bool is_changed(const FileStatus& status, std::uint64_t size_bytes) {
    const bool is_resized = status.size_bytes != size_bytes && status.size_bytes != wrong_size_bytes_;
    if (!is_resized && status.modified_ms <= written_ms_) return false;
    if (is_resized) wrong_size_bytes_ = status.size_bytes;
    if (written_ms_ < status.modified_ms) written_ms_ = status.modified_ms;
    return true;
  }

 private:
  std::int64_t written_ms_ = 0;
  std::int64_t checked_ms_ = 0;
  std::optional<std::uint64_t> wrong_size_bytes_;
};

}  // namespace muir::storage
