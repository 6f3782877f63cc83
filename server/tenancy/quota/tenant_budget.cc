#include "server/tenancy/quota/tenant_budget.h"

#include <algorithm>
#include <utility>

#include "server/tenancy/tenant/tenant_settings.h"

namespace muir::server {
namespace {

constexpr double kNanosecondsPerPercent = 1e7;

double rate_of(const std::optional<std::int64_t>& limit) { return static_cast<double>(limit.value_or(0)); }

void follow_bytes(RateLimit& limit, const std::optional<std::int64_t>& of_broker, const ClusterRate& of_cluster,
                  Instant now) {
  const std::optional<std::int64_t> lower =
      of_broker && (!of_cluster.limit || *of_broker < *of_cluster.limit) ? of_broker : of_cluster.limit;
  limit.set_rate(rate_of(lower));
  if (!lower) return;
  const double shared = of_cluster.limit ? rate_of(of_cluster.limit) * of_cluster.own_share : rate_of(lower);
  limit.set_usable_rate(std::min(rate_of(lower), shared), now);
}

void follow_changes(RateLimit& limit, const std::optional<std::int64_t>& per_second) {
  limit.set_burst(per_second ? TenantBudget::kMutationBurst : TenantBudget::kChangesBurstDefault);
  limit.set_rate(static_cast<double>(per_second.value_or(TenantBudget::kChangesPerSecondDefault)));
}

}  // namespace

TenantBudget::TenantBudget(std::shared_ptr<TenantUsage> of, std::vector<Shard*> shards, QuotaScope::Windows windows)
    : usage(std::move(of)),
      client_quotas(std::move(shards), windows, kEntitiesMax),
      quota_windows_(std::max(windows.client.whole_ms(), windows.controller.whole_ms())) {}

void TenantBudget::follow(const TenantLimits& limits, std::uint64_t version, Instant now) {
  const std::lock_guard lock(following_);
  if (version <= version_) return;
  version_ = version;
  follow_bytes(produce, limits.on_this_broker(limits.produce_bytes_per_second), limits.cluster_produce, now);
  follow_bytes(fetch, limits.on_this_broker(limits.fetch_bytes_per_second), limits.cluster_fetch, now);
  cpu.set_rate(rate_of(limits.on_this_broker(limits.cpu_percent)) * kNanosecondsPerPercent);
  follow_changes(mutations, limits.mutations_per_second);
  follow_changes(changes, limits.changes_per_second);
  weight = limits.weight;
}

void TenantBudget::charge(std::chrono::nanoseconds time, Instant now) {
  cpu.reserve(static_cast<double>(time.count()), now);
  count_time(time);
}

void TenantBudget::count_time(std::chrono::nanoseconds time) const {
  usage->cpu_microseconds += std::chrono::round<std::chrono::microseconds>(time).count();
  usage->note_change();
}

bool TenantBudget::may_be_dropped(Instant::duration idle, Instant now) const {
  // Each Tenant refers to its usage, so a tenant is deleted if only the budget does.
  if (usage.use_count() == 1) return true;
  return idle >= quota_windows_ && produce.is_full(now) && fetch.is_full(now) && cpu.is_full(now) &&
         mutations.is_full(now) && changes.is_full(now);
}

bool has_rate_limit(const TenantLimits& limits) {
  return limits.produce_bytes_per_second || limits.fetch_bytes_per_second || limits.cpu_percent ||
         limits.cluster_produce.limit || limits.cluster_fetch.limit;
}

}  // namespace muir::server
