#pragma once

#include <cstdint>
#include <filesystem>
#include <string_view>

#include "wire/base/result.h"

namespace muir::server {

struct RotationLimits {
  std::int64_t file_bytes_max = 0;
  std::int32_t files_max = 1;  // With the current one.
};

// Appends whole lines to the file at `path`, which it creates with mode 0640, and closes again.  Before the file would
// exceed its limit it becomes `path`.1, that one `path`.2, and so on, and the oldest is removed.  A single line that is
// longer than the limit gets a file of its own.  Blocks; does not sync.
Result<> append_rotating(const std::filesystem::path& path, std::string_view lines, const RotationLimits& limits);

}  // namespace muir::server
