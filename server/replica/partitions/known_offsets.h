#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string_view>

#include "storage/log/offset_checkpoint.h"

namespace muir::server {

// The checkpoint files of a log directory that have a line for each log.
enum class OffsetFile : std::uint8_t { recovery_points, log_start_offsets, high_watermarks };

inline constexpr std::array kOffsetFiles{OffsetFile::recovery_points, OffsetFile::log_start_offsets,
                                         OffsetFile::high_watermarks};

std::string_view name_of(OffsetFile file);

struct LogOffsets {
  Offset recovery_point;
  Offset log_start_offset;
  Offset high_watermark;
};

// The last known offsets of every log in one log directory, from which its checkpoint files are written.  A log keeps
// its entry until it is removed, also while no partition uses it: during the start, or when its move was interrupted.
// Owner: the LogManager.
class KnownOffsets {
 public:
  // Ignores an outdated name: these offsets were read before its log was removed.
  void set(const storage::PartitionName& name, const LogOffsets& offsets);
  void remove(const storage::PartitionName& name);
  bool contains(const storage::PartitionName& name) const { return logs_.contains(name); }

  // Returns whether a file may still have the offsets of a removed log under this name.  The files have no topic ids,
  // so after a crash a new log of this name would get them, and lose its records below that log start offset.
  bool is_outdated(const storage::PartitionName& name) const { return removed_.contains(name); }

  storage::OffsetCheckpoint content_of(OffsetFile file) const;

  // `removals`: what removals() returned when the content of the file was taken.
  void note_written(OffsetFile file, std::uint64_t removals);
  std::uint64_t removals() const { return removals_; }

 private:
  std::map<storage::PartitionName, LogOffsets> logs_;
  std::map<storage::PartitionName, std::uint64_t> removed_;  // With the number of the removal.
  std::uint64_t removals_ = 0;
  std::array<std::uint64_t, kOffsetFiles.size()> written_after_{};  // By file: after so many removals.
};

}  // namespace muir::server
