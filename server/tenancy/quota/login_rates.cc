#include "server/tenancy/quota/login_rates.h"

namespace muir::server {

std::optional<Instant> LoginRates::reserve(const std::string& key, std::int64_t per_second, Instant now) {
  const std::lock_guard lock(mutex_);
  // Each login adds one bucket at most, so two checks make the map shrink.
  check_next_bucket(now);
  check_next_bucket(now);
  RateLimit& bucket = buckets_.try_emplace(key, kBurst).first->second;
  bucket.set_rate(static_cast<double>(per_second));
  const auto turn = bucket.reserve(1, now, now + kWaitMax);
  if (!turn) return std::nullopt;
  return turn->begins;
}

void LoginRates::give_back(const std::string& key) {
  const std::lock_guard lock(mutex_);
  if (const auto bucket = buckets_.find(key); bucket != buckets_.end()) bucket->second.give_back(1);
}

std::size_t LoginRates::size() const {
  const std::lock_guard lock(mutex_);
  return buckets_.size();
}

void LoginRates::check_next_bucket(Instant now) {
  if (buckets_.empty()) return;
  auto next = buckets_.upper_bound(last_checked_);
  if (next == buckets_.end()) next = buckets_.begin();
  last_checked_ = next->first;
  if (next->second.is_full(now) || buckets_.size() >= kBucketsMax) buckets_.erase(next);
}

}  // namespace muir::server
