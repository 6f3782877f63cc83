#pragma once

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <stop_token>

namespace muir {

// Blocks for `time`.  Returns false as soon as a stop is requested.  A periodic thread is a std::jthread that calls it
// in a loop.
inline bool sleep_unless_stopped(std::chrono::steady_clock::duration time, const std::stop_token& stop) {
  std::mutex mutex;
  std::unique_lock lock(mutex);
  return !std::condition_variable_any().wait_for(lock, stop, time, [&stop] { return stop.stop_requested(); });
}

}  // namespace muir
