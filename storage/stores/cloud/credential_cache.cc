#include "storage/stores/cloud/credential_cache.h"

#include <algorithm>

namespace muir::storage {

CredentialResult CredentialCache::get() {
  std::unique_lock lock(mutex_);
  renewed_.wait(lock, [this] { return !is_renewing_ || is_valid(); });
  if (is_renewing_ || clock_.now() < renew_at_) return current_;
  is_renewing_ = true;
  lock.unlock();
  CredentialResult fetched = source_();
  lock.lock();
  adopt(std::move(fetched));
  is_renewing_ = false;
  renewed_.notify_all();
  return current_;
}

void CredentialCache::adopt(CredentialResult fetched) {
  constexpr std::int64_t kDayMs = 86'400'000;
  const std::int64_t pause_ms_max = fetched ? kDayMs : kPauseMsMax;
  if (fetched || !is_valid()) current_ = std::move(fetched);
  std::int64_t pause_ms = 0;
  if (is_valid())
    pause_ms =
        current_->expires_ms == CloudCredentials::kNever ? kRereadMs : (current_->expires_ms - clock_.wall_ms()) / 2;
  fetched_at_ = clock_.now();
  renew_at_ = fetched_at_ + std::chrono::milliseconds(std::clamp(pause_ms, kPauseMsMin, pause_ms_max));
}

void CredentialCache::renew_soon() {
  const std::lock_guard lock(mutex_);
  renew_at_ = fetched_at_ + std::chrono::milliseconds(kPauseMsMin);
}

}  // namespace muir::storage
