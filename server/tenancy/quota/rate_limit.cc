#include "server/tenancy/quota/rate_limit.h"

#include <algorithm>

namespace muir::server {
namespace {

// Limits the time that one amount takes and the whole debt, so that no sum of times overflows.
constexpr std::chrono::hours kDebtMax{24 * 365};

Instant::duration time_for(double amount, double rate) {
  const std::chrono::duration<double> time(amount / rate);
  return time < kDebtMax ? std::chrono::round<Instant::duration>(time) : kDebtMax;
}

// Returns when the amount that would be paid for at `time` is paid for at another rate.
Instant at_new_rate(Instant time, double old_rate, double new_rate, Instant now) {
  return time <= now ? time : now + time_for(std::chrono::duration<double>(time - now).count() * old_rate, new_rate);
}

}  // namespace

void RateLimit::set_rate(double per_second) {
  if (full_rate_.exchange(per_second) == per_second) return;
  rate_ = per_second;
  paid_ = kLongAgo;
}

void RateLimit::set_usable_rate(double per_second, Instant now) {
  const double old_rate = rate_.exchange(per_second);
  if (old_rate == per_second) return;
  Instant before = paid_.load();
  while (!paid_.compare_exchange_weak(before, at_new_rate(before, old_rate, per_second, now))) {
  }
}

bool RateLimit::update(Turn& turn, Instant now) const {
  const double per_second = rate();
  if (full_rate_ != turn.full_rate) return false;
  if (per_second == turn.rate) return true;
  if (per_second == 0) return false;
  turn.begins = at_new_rate(turn.begins, turn.rate, per_second, now);
  turn.paid = at_new_rate(turn.paid, turn.rate, per_second, now);
  turn.rate = per_second;
  return true;
}

std::optional<RateLimit::Turn> RateLimit::reserve(double amount, Instant now, Instant latest) {
  const double per_second = rate();
  const double full_rate = full_rate_;
  if (per_second == 0) return Turn{now, now, 0, full_rate};
  const Instant::duration time = time_for(amount, per_second);
  Instant before = paid_.load(std::memory_order_relaxed);
  for (;;) {
    const Instant paid = std::min(std::max(before, now - burst_.load()) + time, now + kDebtMax);
    const Turn turn{std::max(before, now), paid, per_second, full_rate};
    if (turn.begins > latest) return std::nullopt;
    if (paid_.compare_exchange_weak(before, turn.paid, std::memory_order_relaxed)) return turn;
  }
}

void RateLimit::give_back(double amount) {
  const double per_second = rate();
  if (per_second == 0) return;
  const Instant::duration time = time_for(amount, per_second);
  Instant before = paid_.load(std::memory_order_relaxed);
  while (!paid_.compare_exchange_weak(before, before - time, std::memory_order_relaxed)) {
  }
}

Instant::duration RateLimit::debt(Instant now) const {
  if (rate() == 0) return Instant::duration::zero();
  return std::max(paid_.load(std::memory_order_relaxed), now) - now;
}

}  // namespace muir::server
