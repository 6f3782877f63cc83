#pragma once

#include <algorithm>
#include <chrono>
#include <mutex>

#include "wire/base/clock.h"

namespace muir::server {

// An amount of bytes that falls at a given rate: a leaky bucket.  Used from every shard.
class DrainingBytes {
 public:
  // Adds `bytes`, which may be 0, and returns the amount.
  double add(double bytes, double bytes_per_second, Instant now) {
    const std::lock_guard lock(mutex_);
    if (now > updated_) {
      bytes_ = std::max(0.0, bytes_ - (std::chrono::duration<double>(now - updated_).count() * bytes_per_second));
      updated_ = now;
    }
    return bytes_ += bytes;
  }

 private:
  std::mutex mutex_;
  double bytes_ = 0;
  Instant updated_{};
};

}  // namespace muir::server
