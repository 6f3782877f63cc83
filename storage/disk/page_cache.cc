#include "storage/disk/page_cache.h"

#include <cerrno>

#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

namespace muir::storage {
namespace {

bool is_end_of_file(int fd, std::uint64_t position) {
  struct stat status{};
  return ::fstat(fd, &status) == 0 && position >= static_cast<std::uint64_t>(status.st_size);
}

}  // namespace

// Debian 12's headers do not know the call.  It needs no mapping, unlike mincore(2), which took two fifths of a
// reader's processor time.
std::optional<bool> is_in_page_cache(int fd, std::uint64_t position, std::uint64_t size_bytes) {
  constexpr long kCachestat = 451;
  static const auto page_bytes = static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  const std::uint64_t begin = position - position % page_bytes;
  struct {
    std::uint64_t offset, length;
  } range{begin, position + size_bytes - begin};
  if (range.length == 0) return true;  // Which the call would take for everything.
  struct {
    std::uint64_t cached, dirty, writeback, evicted, recently_evicted;
  } found{};
  if (::syscall(kCachestat, fd, &range, &found, 0) != 0) return std::nullopt;
  return found.cached == (range.length + page_bytes - 1) / page_bytes;
}

// Linux 5.9 and 5.10 may return 0 for bytes that are not cached, as if the file ended there.
std::optional<std::size_t> read_cached(int fd, std::uint64_t position, MutableByteView into) {
  std::size_t done = 0;
  while (done < into.size()) {
    const iovec rest{into.data() + done, into.size() - done};
    const auto count = ::preadv2(fd, &rest, 1, static_cast<off_t>(position + done), RWF_NOWAIT);
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return std::nullopt;
    if (count == 0 && !is_end_of_file(fd, position + done)) return std::nullopt;
    if (count == 0) break;
    done += static_cast<std::size_t>(count);
  }
  return done;
}

}  // namespace muir::storage
