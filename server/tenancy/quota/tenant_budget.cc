#include "server/tenancy/quota/tenant_budget.h"

#include <utility>

#include "server/tenancy/tenant/tenant_settings.h"

namespace muir::server {
namespace {

constexpr double kNanosecondsPerPercent = 1e7;

double rate_of(const std::optional<std::int64_t>& limit) { return static_cast<double>(limit.value_or(0)); }

}  // namespace

TenantBudget::TenantBudget(std::shared_ptr<TenantUsage> of, std::vector<Shard*> shards, QuotaScope::Windows windows)
    : usage(std::move(of)), client_quotas(std::move(shards), windows, kEntitiesMax) {}

void TenantBudget::follow(const TenantLimits& limits, std::uint64_t version) {
  const std::lock_guard lock(following_);
  if (version <= version_) return;
  version_ = version;
  produce.set_rate(rate_of(limits.produce_bytes_per_second));
  fetch.set_rate(rate_of(limits.fetch_bytes_per_second));
  cpu.set_rate(rate_of(limits.cpu_percent) * kNanosecondsPerPercent);
  mutations.set_rate(rate_of(limits.mutations_per_second));
  weight = limits.weight;
}

bool has_rate_limit(const TenantLimits& limits) {
  return limits.produce_bytes_per_second || limits.fetch_bytes_per_second || limits.cpu_percent ||
         limits.mutations_per_second;
}

}  // namespace muir::server
