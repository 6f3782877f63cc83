#include "wire/base/thread_count.h"

#include <condition_variable>
#include <mutex>
#include <system_error>

namespace muir {
namespace {

// More than all pools of a process with a few log directories have together.
constexpr std::size_t kPlenty = 64;

}  // namespace

bool may_start_threads(std::size_t count) {
  std::mutex mutex;
  std::condition_variable changed;
  bool is_over = false;
  std::vector<std::thread> threads;
  threads.reserve(count);
  bool was_refused = false;
  try {
    while (threads.size() < count) {
      threads.emplace_back([&] {
        std::unique_lock lock(mutex);
        changed.wait(lock, [&] { return is_over; });
      });
    }
  } catch (const std::system_error&) {
    was_refused = true;
  }
  {
    const std::lock_guard lock(mutex);
    is_over = true;
  }
  changed.notify_all();
  for (std::thread& thread : threads) thread.join();
  return !was_refused;
}

std::size_t pool_threads(std::size_t wanted) {
  if (wanted <= 1) return wanted;
  static const bool kHasPlenty = may_start_threads(kPlenty);
  return kHasPlenty ? wanted : 1;
}

std::vector<std::thread> start_pool_threads(std::size_t wanted, const std::function<void(std::size_t)>& work) {
  const std::size_t count = pool_threads(wanted);
  std::vector<std::thread> threads;
  threads.reserve(count);
  try {
    while (threads.size() < count) threads.emplace_back(work, threads.size());
  } catch (const std::system_error&) {
    if (threads.empty()) throw;
  }
  return threads;
}

}  // namespace muir
