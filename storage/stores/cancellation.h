#pragma once

#include <chrono>
#include <condition_variable>
#include <mutex>

namespace muir::storage {

// Ends the waits of a store's callers.  Any thread may call it.
class StoreCancellation {
 public:
  void cancel() {
    const std::lock_guard lock(mutex_);
    is_cancelled_ = true;
    changed_.notify_all();
  }

  bool is_cancelled() const {
    const std::lock_guard lock(mutex_);
    return is_cancelled_;
  }

  // Blocks until `time`.  Returns false as soon as the store is cancelled.
  bool sleep_until(std::chrono::steady_clock::time_point time) {
    std::unique_lock lock(mutex_);
    return !changed_.wait_until(lock, time, [this] { return is_cancelled_; });
  }

 private:
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  bool is_cancelled_ = false;
};

}  // namespace muir::storage
