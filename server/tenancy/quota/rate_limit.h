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
    Instant begins;   // Not before the time of the reservation.
    Instant paid;     // When the next turn can begin.  It is in the past if the bucket still has tokens.
    double rate = 0;  // The rate that these times follow from.
    double full_rate = 0;
  };

  // `burst`: for how long an unused rate is saved up.  There is no limit until set_rate() is called.
  explicit RateLimit(Instant::duration burst) : burst_(burst) {}

  // Sets the amount per second; 0 means no limit.  A different rate cancels all debt and all reservations.  One thread
  // at a time may call the setters.
  void set_rate(double per_second);
  // Lets only this part of the rate be used, which is above 0.  The amount that is owed stays the same.
  void set_usable_rate(double per_second, Instant now);
  void set_burst(Instant::duration burst) { burst_ = burst; }

  // Returns the usable rate.
  double rate() const { return rate_.load(std::memory_order_relaxed); }

  // Takes `amount`, unless its turn would begin after `latest`.
  std::optional<Turn> reserve(double amount, Instant now, Instant latest = Instant::max());

  // Moves a turn if the usable rate has changed.  Returns false if set_rate() has cancelled it.
  bool update(Turn& turn, Instant now) const;

  // Returns a reserved amount to the bucket.
  void give_back(double amount);

  // Returns the time until a new turn could begin.
  Instant::duration debt(Instant now) const;

  // Returns whether the whole burst is available, as in a new bucket.
  bool is_full(Instant now) const { return paid_.load() <= now - burst_.load(); }

 private:
  // Longer ago than any burst, also if the clock has just started.
  static constexpr Instant kLongAgo{-std::chrono::hours(24)};

  std::atomic<Instant::duration> burst_;
  std::atomic<double> full_rate_{0};
  std::atomic<double> rate_{0};
  std::atomic<Instant> paid_{kLongAgo};
};

}  // namespace muir::server
