#include "server/tenancy/quota/thread_busy_time.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <ctime>

#include <fcntl.h>
#include <unistd.h>

namespace muir::server {
namespace {

// The scheduler's statistics of one thread: nanoseconds on a processor, nanoseconds in a run queue, time slices.
class SchedulerStatistics {
 public:
  SchedulerStatistics() = default;
  SchedulerStatistics(const SchedulerStatistics&) = delete;
  SchedulerStatistics& operator=(const SchedulerStatistics&) = delete;
  ~SchedulerStatistics() {
    if (fd_ >= 0) ::close(fd_);
  }

  std::chrono::nanoseconds in_run_queue() const {
    std::array<char, 80> text{};
    const ssize_t size = fd_ < 0 ? 0 : std::max<ssize_t>(0, ::pread(fd_, text.data(), text.size(), 0));
    const char* const end = text.data() + size;
    const char* const space = std::find(text.cbegin(), end, ' ');
    std::int64_t waited = 0;
    if (space != end) std::from_chars(space + 1, end, waited);
    return std::chrono::nanoseconds(waited);
  }

 private:
  const int fd_ = ::open("/proc/thread-self/schedstat", O_RDONLY | O_CLOEXEC);
};

}  // namespace

// The first number of the statistics lags by up to one tick of the kernel, so the running time comes from the clock.
std::chrono::nanoseconds thread_busy_time() {
  static thread_local const SchedulerStatistics statistics;
  timespec run{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &run);
  return std::chrono::seconds(run.tv_sec) + std::chrono::nanoseconds(run.tv_nsec) + statistics.in_run_queue();
}

}  // namespace muir::server
