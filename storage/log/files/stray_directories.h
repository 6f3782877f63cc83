#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/log/files/log_directory.h"

namespace muir::storage {

// An empty file that marks a stray directory as remains: the copy of records that a replica has removed from its log.
inline constexpr std::string_view kRemainsFile = "muir-remains";

struct StrayDirectory {
  FoundPartition found;
  std::uint64_t size_bytes = 0;
  std::vector<std::string> segments;       // The names of the files, oldest first.
  std::optional<std::int64_t> kept_at_ms;  // Set for remains.
};

// These functions block.
Result<std::vector<StrayDirectory>> list_stray_directories(Disk& disk, const std::string& log_dir);

// Creates the directory `path` for remains of the log in `log_directory`.
Result<void> create_remains(Disk& disk, const std::string& log_directory, const std::string& path);
// Adds batches to it durably, as a segment.
Result<void> add_to_remains(Disk& disk, const std::string& path, Offset base_offset, const FileSlice& batches);

}  // namespace muir::storage
