#pragma once

#include <cstdint>

namespace muir::storage {

// The block size of the usual file systems.  It is fixed, so that the size of a log is the same on every broker.
inline constexpr std::uint64_t kDiskBlockBytes = 4096;

// Returns the space that a file of this size takes.
constexpr std::uint64_t in_whole_blocks(std::uint64_t bytes) {
  return (bytes + kDiskBlockBytes - 1) / kDiskBlockBytes * kDiskBlockBytes;
}

}  // namespace muir::storage
