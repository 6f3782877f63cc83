#include "storage/disk/descriptor_reserve.h"

#include <atomic>
#include <cerrno>
#include <mutex>
#include <vector>

#include <sys/eventfd.h>
#include <unistd.h>

#include "wire/base/process_singleton.h"

namespace muir::storage {
namespace {

using SteadyClock = std::chrono::steady_clock;

struct Reserve {
  std::atomic<bool> is_full{true};
  std::mutex mutex;  // For all that follows.
  std::vector<int> descriptors;
  std::size_t size = 0;
  SteadyClock::time_point waits_until = SteadyClock::time_point::max();
};

Reserve& reserve() { return process_singleton<Reserve>(); }

}  // namespace

bool is_out_of_descriptors(const Error& error) {
  return error.category() == boost::system::system_category() && (error.value() == EMFILE || error.value() == ENFILE);
}

void DescriptorReserve::keep(std::size_t count) {
  {
    const std::lock_guard lock(reserve().mutex);
    for (const int descriptor : reserve().descriptors) ::close(descriptor);
    reserve().descriptors.clear();
    reserve().size = count;
    reserve().waits_until = SteadyClock::time_point::max();
    reserve().is_full = false;
  }
  refill();
}

void DescriptorReserve::stop_waiting_after(std::chrono::milliseconds time) {
  const std::lock_guard lock(reserve().mutex);
  reserve().waits_until = SteadyClock::now() + time;
}

// Each descriptor is an open file of its own, and not a duplicate, so that it also counts for the system's limit.
bool DescriptorReserve::refill() {
  if (reserve().is_full) return true;
  const std::lock_guard lock(reserve().mutex);
  while (reserve().descriptors.size() < reserve().size) {
    const int descriptor = ::eventfd(0, EFD_CLOEXEC);
    if (descriptor < 0) return false;
    reserve().descriptors.push_back(descriptor);
  }
  reserve().is_full = true;
  return true;
}

bool DescriptorReserve::release_one() {
  const std::lock_guard lock(reserve().mutex);
  if (reserve().descriptors.empty()) return false;
  reserve().is_full = false;
  ::close(reserve().descriptors.back());
  reserve().descriptors.pop_back();
  return true;
}

bool DescriptorReserve::may_wait_after(const Error& error) {
  if (!is_out_of_descriptors(error)) return false;
  const std::lock_guard lock(reserve().mutex);
  return reserve().size > 0 && SteadyClock::now() < reserve().waits_until;
}

}  // namespace muir::storage
