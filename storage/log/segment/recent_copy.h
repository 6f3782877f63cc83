#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "storage/disk/memory_file.h"
#include "wire/base/ids.h"

namespace muir::storage {

// The batches of a leader's last write as clients get them, so that its readers need neither the file nor the cipher.
// The copies belong to the thread that has made them, which keeps only the newest.
struct RecentCopy {
  static constexpr std::size_t kBytesMax = 16 << 10;
  static constexpr std::size_t kBytesOfThreadMax = 512 << 10;

  // Returns memory for a copy of at most kBytesMax, and frees the oldest copies of this thread to make room.
  static std::shared_ptr<MemoryFile> allocate(std::size_t size_bytes);

  Offset segment = kNoOffset;
  std::uint32_t position = 0;
  std::uint32_t stored_bytes = 0;  // More than the size of the copy if the log is encrypted.
  std::weak_ptr<MemoryFile> batches;
};

}  // namespace muir::storage
