#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <optional>

#include "wire/base/clock.h"

namespace muir::server {

// A token bucket that all shards share, without a lock.  Its whole state is the time at which the rate will have paid
// for everything that was taken.  Users reserve their amounts, and so get turns in the order of their arrival.  A turn
// begins when all earlier amounts are paid for, so an amount of any size gets one.
// Pure.  Used from any thread.
class RateLimit {
 public:
  struct Turn {
    Instant begins;  // Not before the time of the reservation.
    Instant paid;    // When the next turn can begin.  It is in the past if the bucket still has tokens.
  };

  // `burst`: for how long an unused rate is saved up.  There is no limit until set_rate() is called.
  explicit RateLimit(Instant::duration burst) : burst_(burst) {}

  // Sets the amount per second; 0 means no limit.  A different rate cancels all debt and all reservations.
  void set_rate(double per_second);
  double rate() const { return rate_.load(std::memory_order_relaxed); }

  // Takes `amount`, unless its turn would begin after `latest`.
  std::optional<Turn> reserve(double amount, Instant now, Instant latest = Instant::max());

  // Returns a reserved amount to the bucket.
  void give_back(double amount);

  // Returns the time until a new turn could begin.
  Instant::duration debt(Instant now) const;

 private:
  const Instant::duration burst_;
  std::atomic<double> rate_{0};
  std::atomic<Instant> paid_{Instant{}};
};

}  // namespace muir::server
