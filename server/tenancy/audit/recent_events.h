#pragma once

#include <chrono>
#include <cstddef>
#include <mutex>
#include <string>
#include <unordered_set>
#include <utility>

#include "wire/base/clock.h"

namespace muir::server {

// The events that are logged once in a period.  When the memory is used up, a new period begins, so that an event is
// logged again, but never left out.  Used from every thread.
class RecentEvents {
 public:
  static constexpr std::chrono::minutes kPeriod{10};
  static constexpr std::size_t kBytesMax = 32 << 20;

  // Returns whether this is the first such event of the period.
  bool add(std::string event, Instant now) {
    constexpr std::size_t kEntryBytes = 80;
    const std::lock_guard lock(mutex_);
    if (now >= period_end_ || bytes_ > kBytesMax) {
      events_.clear();
      bytes_ = 0;
      period_end_ = now + kPeriod;
    }
    const auto [added, is_new] = events_.insert(std::move(event));
    if (is_new) bytes_ += added->capacity() + kEntryBytes;
    return is_new;
  }

 private:
  std::mutex mutex_;
  std::unordered_set<std::string> events_;
  std::size_t bytes_ = 0;
  Instant period_end_{};
};

}  // namespace muir::server
