#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>

#include "wire/base/clock.h"

namespace muir::server {

// The clock of a node.  If the time of day jumps ahead, expiry_ms() continues from where it was, until another broker
// confirms the new time or kDoubtTime has passed (docs/operate/durability.md#a-wrong-clock).
// Any thread may read it.  One task changes it.
class ConfirmedClock final : public Clock {
 public:
  static constexpr std::chrono::milliseconds kTolerance = std::chrono::minutes{10};
  static constexpr std::chrono::milliseconds kDoubtTime = std::chrono::hours{24};

  // Trusts the present time of `machine`, which outlives this object.
  explicit ConfirmedClock(const Clock& machine) : machine_(machine) { confirm(wall_ms()); }

  Timestamp wall() const override { return machine_.wall(); }
  Instant now() const override { return machine_.now(); }
  std::int64_t expiry_ms() const override;

  // Makes expiry_ms() 0 until the next confirm().
  void suspend_expiry() { confirmed_offset_ms_ = kSuspended; }
  // Trusts the time of day up to `witnessed_ms`, which another clock shows now.
  void confirm(std::int64_t witnessed_ms);

 private:
  static constexpr std::int64_t kSuspended = INT64_MIN;
  static constexpr std::int64_t kNoDoubt = INT64_MAX;

  std::int64_t steady_ms() const { return now().time_since_epoch() / std::chrono::milliseconds{1}; }

  const Clock& machine_;
  mutable std::atomic<std::int64_t> confirmed_offset_ms_{0};  // Of the time of day from steady_ms().
  mutable std::atomic<std::int64_t> doubted_since_ms_{kNoDoubt};
};

}  // namespace muir::server
