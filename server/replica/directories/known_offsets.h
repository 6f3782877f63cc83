#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "storage/log/files/offset_checkpoint.h"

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
// The text of the files is kept in blocks, and only the blocks with a changed offset are formatted again.
// Owner: the LogManager.
class KnownOffsets {
 public:
  static constexpr std::size_t kLogsPerBlock = 256;

  KnownOffsets() = default;
  KnownOffsets(KnownOffsets&&) = default;
  KnownOffsets& operator=(KnownOffsets&&) = default;

  // Ignores an outdated name and returns false: these offsets may have been read before its log was removed.
  bool set(const storage::PartitionName& name, const LogOffsets& offsets);
  void remove(const storage::PartitionName& name);
  bool contains(const storage::PartitionName& name) const { return slots_by_name_.contains(name); }

  // Returns whether a file may still have the offsets of a removed log under this name.  The files have no topic ids,
  // so after a crash a new log of this name would get them, and lose its records below that log start offset.
  bool is_outdated(const storage::PartitionName& name) const { return removed_.contains(name); }

  // Returns whether the text of a file may differ from the one that was written last.
  bool has_changed(OffsetFile file) const { return of(file).written_version < of(file).version; }

  // Formats one of the changed blocks of a file, and returns false if there was none.  The caller may yield in between.
  bool format_block(OffsetFile file);

  struct Text {
    std::string text;
    std::uint64_t version = 0;
    std::uint64_t removals = 0;
  };
  // Returns the content of a file.  Its lines are in no order.
  Text text_of(OffsetFile file);
  // `written`: what text_of() has returned.  Its text is not used.
  void note_written(OffsetFile file, const Text& written);

 private:
  struct Slot {
    const storage::PartitionName* name = nullptr;  // A key of slots_by_name_, or null if the slot is free.
    LogOffsets offsets;
  };
  // The lines of kLogsPerBlock neighbouring slots.
  struct Block {
    std::string text;
    std::size_t lines = 0;
    bool is_stale = false;
  };
  struct File {
    std::vector<Block> blocks;
    std::vector<std::size_t> stale_blocks;
    std::uint64_t version = 0;  // Grows with each change.
    std::uint64_t written_version = 0;
    std::uint64_t written_removals = 0;
  };

  File& of(OffsetFile file) { return files_[static_cast<std::size_t>(file)]; }
  const File& of(OffsetFile file) const { return files_[static_cast<std::size_t>(file)]; }
  std::size_t take_free_slot();
  void note_change(OffsetFile file, std::size_t slot);

  std::map<storage::PartitionName, std::size_t> slots_by_name_;
  std::vector<Slot> slots_;
  std::vector<std::size_t> free_slots_;
  std::array<File, kOffsetFiles.size()> files_;
  std::map<storage::PartitionName, std::uint64_t> removed_;  // With the number of the removal.
  std::uint64_t removals_ = 0;
};

}  // namespace muir::server
