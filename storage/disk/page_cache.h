#pragma once

#include <cstdint>
#include <optional>

#include "wire/base/bytes.h"

namespace muir::storage {

// Whether all of a file's bytes [position, position + size_bytes), none of them beyond its end, are in the page cache.
// One system call, cachestat(2), which Linux 6.5 has; nothing on an older one.
std::optional<bool> is_in_page_cache(int fd, std::uint64_t position, std::uint64_t size_bytes);

// Reads from the page cache, and never waits for the disk.  Returns the number of bytes, which is lower than
// into.size() only at the end of the file.  Returns nothing if some are not cached, and after any error.
std::optional<std::size_t> read_cached(int fd, std::uint64_t position, MutableByteView into);

}  // namespace muir::storage
