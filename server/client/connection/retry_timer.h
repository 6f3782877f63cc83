#pragma once

#include <chrono>
#include <thread>

namespace muir::server {

// Limits the retries of one blocking step.  The timeout begins at construction.
class RetryTimer {
 public:
  explicit RetryTimer(std::chrono::milliseconds timeout,
                      std::chrono::milliseconds backoff = std::chrono::milliseconds(100))
      : deadline_(std::chrono::steady_clock::now() + timeout), backoff_(backoff) {}

  bool is_expired() const { return std::chrono::steady_clock::now() >= deadline_; }

  // Blocks until the next attempt is due.  Returns false at once if the timeout has expired.
  bool back_off() const {
    if (is_expired()) return false;
    std::this_thread::sleep_for(backoff_);
    return true;
  }

 private:
  std::chrono::steady_clock::time_point deadline_;
  std::chrono::milliseconds backoff_;
};

}  // namespace muir::server
