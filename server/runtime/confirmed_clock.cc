#include "server/runtime/confirmed_clock.h"

#include <algorithm>

namespace muir::server {

std::int64_t ConfirmedClock::expiry_ms() const {
  const std::int64_t offset = confirmed_offset_ms_;
  if (offset == kSuspended) return 0;
  const std::int64_t time = wall_ms(), steady = steady_ms();
  if (time <= steady + offset + kTolerance.count()) {
    if (doubted_since_ms_ != kNoDoubt) doubted_since_ms_ = kNoDoubt;
    return time;
  }
  if (doubted_since_ms_ == kNoDoubt) doubted_since_ms_ = steady;
  if (steady - doubted_since_ms_ < kDoubtTime.count()) return steady + offset;
  confirmed_offset_ms_ = time - steady;
  return time;
}

void ConfirmedClock::confirm(std::int64_t witnessed_ms) {
  doubted_since_ms_ = kNoDoubt;
  confirmed_offset_ms_ = std::clamp<std::int64_t>(witnessed_ms, 0, std::max<std::int64_t>(wall_ms(), 0)) - steady_ms();
}

}  // namespace muir::server
