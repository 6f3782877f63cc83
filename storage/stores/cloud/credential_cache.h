#pragma once

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <limits>
#include <mutex>
#include <string>

#include "storage/stores/object_store.h"
#include "wire/base/clock.h"

namespace muir::storage {

struct CloudCredentials {
  static constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();

  std::string id;
  std::string secret;
  std::string token;  // The session token of AWS, or the bearer token of Azure or Google.
  std::int64_t expires_ms = kNever;
};

using CredentialResult = StoreResult<CloudCredentials>;

// Keeps credentials, and renews them when half of their remaining time has passed.  Credentials without an end are read
// again after kRereadMs, because their file may change.  Any thread but a shard may call it.
class CredentialCache {
 public:
  static constexpr std::int64_t kRereadMs = 10'000;
  static constexpr std::int64_t kPauseMsMin = 1000;    // Between two calls of the source.
  static constexpr std::int64_t kPauseMsMax = 30'000;  // After a failure.

  CredentialCache(std::function<CredentialResult()> source, const Clock& clock)
      : source_(std::move(source)), clock_(clock) {}

  // One caller renews.  The others wait for it only if they have no valid credentials.  If the source fails, the old
  // credentials are used until they expire.
  CredentialResult get();
  // Makes get() call the source soon, because the store has rejected a request.
  void renew_soon();

 private:
  bool is_valid() const { return current_ && clock_.wall_ms() < current_->expires_ms; }
  void adopt(CredentialResult fetched);

  const std::function<CredentialResult()> source_;
  const Clock& clock_;
  std::mutex mutex_;
  std::condition_variable renewed_;
  bool is_renewing_ = false;
  CredentialResult current_ = StoreError{};
  Instant fetched_at_ = Instant::min();
  Instant renew_at_ = Instant::min();
};

}  // namespace muir::storage
