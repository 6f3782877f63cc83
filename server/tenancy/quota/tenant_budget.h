#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <vector>

#include "server/runtime/cpu_account.h"
#include "server/tenancy/quota/quota_scope.h"
#include "server/tenancy/quota/rate_limit.h"
#include "server/tenancy/tenant/tenant_usage.h"

namespace muir::server {

struct TenantLimits;

// The rate limits of one tenant in this process, for all its connections together, and the sensors of its own client
// quotas (ADR 113).  It lasts through changes of the tenant's settings.  Used from every shard.
class TenantBudget final : public CpuOwner {
 public:
  // A longer burst at full speed would delay the requests of other tenants.
  static constexpr std::chrono::milliseconds kBurst{100};
  // Applications create their topics all at once.
  static constexpr std::chrono::seconds kMutationBurst{10};
  // Apply to topics, and to other changes, if the tenant has no limit for them.  Only a loop uses up this burst.
  static constexpr std::int64_t kChangesPerSecondDefault = 100;
  static constexpr std::chrono::seconds kChangesBurstDefault{300};
  // Limits the users and client ids with sensors of their own, on each shard.  The others share one.
  static constexpr std::size_t kEntitiesMax = 1'000;

  TenantBudget(std::shared_ptr<TenantUsage> of, std::vector<Shard*> shards, QuotaScope::Windows windows);

  // Applies the limits from this version of the TenantSet.  Ignores older versions, which other shards may still have.
  void follow(const TenantLimits& limits, std::uint64_t version, Instant now);

  std::int64_t share_weight() const override { return weight; }
  void charge(std::chrono::nanoseconds time, Instant now) override;
  // Adds CPU time to the usage only.  For work that an unauthenticated client can cause.
  void count_time(std::chrono::nanoseconds time) const;

  // Returns whether a new budget would allow no more than this one, after `idle` without a request.
  bool may_be_dropped(Instant::duration idle, Instant now) const;

  const std::shared_ptr<TenantUsage> usage;
  RateLimit produce{kBurst};            // Bytes of Produce requests.
  RateLimit fetch{kBurst};              // Bytes of Fetch responses.
  RateLimit cpu{kBurst};                // Nanoseconds.
  RateLimit mutations{kMutationBurst};  // Topics created, extended and deleted.
  RateLimit changes{kMutationBurst};    // Of settings, ACLs, users and quotas.
  std::atomic<std::int64_t> weight{1};
  QuotaScope client_quotas;

 private:
  const std::chrono::milliseconds quota_windows_;  // For how long the sensors remember a request.
  std::mutex following_;
  std::uint64_t version_ = 0;
};

// Returns whether the tenant has a rate limit that applies to Produce or Fetch.
bool has_rate_limit(const TenantLimits& limits);

}  // namespace muir::server
