#pragma once

#include <atomic>
#include <chrono>

#include "wire/base/clock.h"

namespace muir::server {

// Measures the share of time in which an event loop does not sleep.
// Owner: a shard.  Any thread may call percent().
class LoopLoad {
 public:
  static constexpr std::chrono::milliseconds kWindow{100};
  static constexpr int kFullPercent = 100;

  explicit LoopLoad(Instant now) : began_(now) {}

  void slept(Instant::duration time) { slept_ += time; }

  // Ends the window if it is complete.  Called in each turn of the loop.
  void update(Instant now) {
    const Instant::duration window = now - began_.load(std::memory_order_relaxed);
    if (window < kWindow) return;
    percent_.store(kFullPercent - static_cast<int>(slept_ / (window / kFullPercent)), std::memory_order_relaxed);
    began_.store(now, std::memory_order_relaxed);
    slept_ = {};
  }

  // Returns the load in the last window.  A loop that has had no turn for long is idle if it sleeps, and else blocked.
  int percent(Instant now, bool is_asleep) const {
    if (now - began_.load(std::memory_order_relaxed) < 2 * kWindow) return percent_.load(std::memory_order_relaxed);
    return is_asleep ? 0 : kFullPercent;
  }

 private:
  std::atomic<Instant> began_;
  std::atomic<int> percent_{0};
  Instant::duration slept_{};
};

}  // namespace muir::server
