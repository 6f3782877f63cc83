#include "server/tenancy/quota/thread_busy_time.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <ctime>

#include <fcntl.h>
#include <unistd.h>

#include "wire/base/owned_fd.h"

namespace muir::server {

// The scheduler's statistics of a thread are nanoseconds on a processor, nanoseconds in a run queue, and time slices.
// The first number lags by up to one tick of the kernel, so the running time comes from the clock.
std::chrono::nanoseconds thread_busy_time() {
  static thread_local const OwnedFd statistics(::open("/proc/thread-self/schedstat", O_RDONLY | O_CLOEXEC));
  timespec run{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &run);
  std::array<char, 80> text{};
  const ssize_t size = statistics ? std::max<ssize_t>(0, ::pread(statistics.get(), text.data(), text.size(), 0)) : 0;
  const char* const end = text.data() + size;
  const char* const space = std::find(text.cbegin(), end, ' ');
  std::int64_t waited = 0;
  if (space != end) std::from_chars(space + 1, end, waited);
  return std::chrono::seconds(run.tv_sec) + std::chrono::nanoseconds(run.tv_nsec + waited);
}

}  // namespace muir::server
