#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "server/tenancy/quota/rate_limit.h"

namespace muir::server {

// Token buckets for logins, by a key such as a tenant.  Unused buckets are removed, so an idle tenant has none.
// Pure.  Used from every shard.
class LoginRates {
 public:
  static constexpr std::int64_t kPerSecondDefault = 500;
  static constexpr std::chrono::seconds kBurst{10};  // All clients of a tenant connect at once after a restart.
  // A login can wait twice, and muir.authentication.timeout.ms is 10 s by default.
  static constexpr std::chrono::seconds kWaitMax{4};
  static constexpr std::size_t kBucketsMax = 16'384;  // Beyond it, a new bucket replaces another one.

  // Counts one login, and returns when it may continue.  Returns and counts nothing if that is later than kWaitMax.
  std::optional<Instant> reserve(const std::string& key, std::int64_t per_second, Instant now);
  // Undoes one reserve().
  void give_back(const std::string& key);

  std::size_t size() const;

 private:
  void check_next_bucket(Instant now);

  mutable std::mutex mutex_;
  std::map<std::string, RateLimit> buckets_;
  std::string last_checked_;
};

// The buckets of max.logins.per.second in one process.  They are separate, so that unauthenticated clients cannot use
// up the limit of a tenant.
struct TenantLoginRates {
  LoginRates attempts;   // By tenant and client address.  One that succeeds is given back.
  LoginRates successes;  // By tenant.
};

}  // namespace muir::server
