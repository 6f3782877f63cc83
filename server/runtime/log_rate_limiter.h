#pragma once

#include <cstdint>
#include <utility>

#include "wire/base/clock.h"

namespace muir::server {

// Limits log lines that a client or a full disk can cause any number of times: at most kLines per kInterval.
// Owner: one thread.
class LogRateLimiter {
 public:
  static constexpr int kLines = 10;
  static constexpr std::chrono::seconds kInterval{10};

  // Returns whether one more line may be written now.
  bool admits(Instant now) {
    if (now - began_ >= kInterval) {
      began_ = now;
      lines_ = 0;
    }
    if (lines_ >= kLines) {
      ++dropping_;
      return false;
    }
    ++lines_;
    left_out_ = std::exchange(dropping_, 0);
    return true;
  }
  std::uint64_t left_out() const { return left_out_; }  // The lines that were dropped before the admitted one.

 private:
  Instant began_{};
  int lines_ = kLines;  // No line is allowed before the first interval begins.
  std::uint64_t left_out_ = 0, dropping_ = 0;
};

}  // namespace muir::server
