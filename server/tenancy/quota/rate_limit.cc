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

}  // namespace

void RateLimit::set_rate(double per_second) {
  if (rate_.exchange(per_second) != per_second) paid_.store(Instant{});
}

std::optional<RateLimit::Turn> RateLimit::reserve(double amount, Instant now, Instant latest) {
  const double per_second = rate();
  if (per_second == 0) return Turn{now, now};
  const Instant::duration time = time_for(amount, per_second);
  Instant before = paid_.load(std::memory_order_relaxed);
  for (;;) {
    const Turn turn{std::max(before, now), std::min(std::max(before, now - burst_) + time, now + kDebtMax)};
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
