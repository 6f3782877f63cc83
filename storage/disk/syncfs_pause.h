#pragma once

#include <algorithm>
#include <chrono>

namespace muir::storage {

// Decides how long no syncfs is used after a slow one.  A slow syncfs has written the data of others.  If that happened
// once, the next is fast again, so the first pause is short.  It grows with each further slow one in a row.
// Pure; owner: SyncThreads.
class SyncfsPause {
 public:
  using Clock = std::chrono::steady_clock;

  static constexpr std::chrono::milliseconds kSlow{50};
  static constexpr std::chrono::milliseconds kFirstPause{100};
  static constexpr std::chrono::milliseconds kPauseMax{30'000};
  static constexpr int kGrowth = 4;

  bool is_paused(Clock::time_point now) const { return now < until_; }

  // Records a syncfs.  `alone`: how long its requests would have taken by themselves.
  void ended(Clock::time_point now, Clock::duration took, Clock::duration alone) {
    const bool is_slow = took >= kSlow && took > alone;
    pause_ = is_slow ? std::clamp(kGrowth * pause_, kFirstPause, kPauseMax) : std::chrono::milliseconds::zero();
    until_ = now + pause_;
  }

 private:
  std::chrono::milliseconds pause_{0};
  Clock::time_point until_;
};

}  // namespace muir::storage
