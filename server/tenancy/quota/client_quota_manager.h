#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "server/metadata/publishing/metadata_publisher.h"
#include "server/runtime/shard.h"
#include "server/tenancy/quota/client_throttle.h"
#include "server/tenancy/quota/ip_quotas.h"
#include "server/tenancy/quota/quota_limits.h"
#include "server/tenancy/quota/quota_scope.h"

namespace muir::server {

struct BrokerConfig;
class Pool;
struct StaticQuotaConfig;
class TenantBudget;

// Enforces the cluster's client quotas.  Follows the metadata and finds the quotas that apply to each connection.  Each
// data shard has its own part.  The clients of a tenant get the tenant's limits and its own client quotas instead.
// Created before the shards run; outlives every connection.
class ClientQuotaManager final : public MetadataSubscriber {
 public:
  struct Settings : QuotaScope::Windows {
    static Settings from(const BrokerConfig& config);

    // If it is set, its rates replace the cluster's quotas for users and client ids.
    std::shared_ptr<const StaticQuotaConfig> static_quota = nullptr;
  };
  // Called on the first shard when the connection rates of IP addresses change.
  using ApplyIpRates = IpQuotas::Apply;

  // `pool` outlives this and resolves the host names of IP quotas.
  ClientQuotaManager(std::vector<Shard*> shards, Pool& pool, Settings settings, ApplyIpRates apply_ip_rates);
  ~ClientQuotaManager();

  Task<void> apply(MetadataImagePtr image, const MetadataChanges& changes) override;

  // Multiplies the produce rate of the static quota on the calling shard.  0 also stops the producers of tenants.
  Task<void> set_produce_factor(double factor);

  // Returns the quotas of a connection of `user` whose current request names `client_id`, or null if no client has a
  // quota.  `cached` belongs to the connection; it is created or updated if necessary.  Call it on the connection's
  // shard.
  ClientThrottle* attend(std::shared_ptr<ClientThrottle>& cached, std::string_view user, std::string_view client_id);

  // The same for a client of `tenant`, which is from this version of the TenantSet.  Returns null if the tenant has
  // neither rate limits nor client quotas.  `cached` is never null afterwards, and has a tenant_share().
  ClientThrottle* attend(std::shared_ptr<ClientThrottle>& cached, const std::shared_ptr<const Tenant>& tenant,
                         std::uint64_t version, std::string_view user, std::string_view client_id);

  // Returns the budget of a tenant, for work outside of its requests.  It is the same object for as long as a caller or
  // a shard holds it.  May be called on any thread; takes a lock.
  std::shared_ptr<TenantBudget> budget_of(const Tenant& tenant);

  // Returns the sensors of the clients without a tenant.
  QuotaScope& scope() const { return *scope_; }

 private:
  struct Budgets;
  struct ShardQuotas;
  using LimitsPtr = std::shared_ptr<const QuotaLimits>;

  Task<void> use(ShardQuotas& on_shard, LimitsPtr limits, std::uint64_t version);
  static void resolve(const ClientQuotasImage& quotas, const QuotaLimits* defaults, ClientThrottle& throttle);
  void use_static_quota(ShardQuotas& on_shard, double produce_factor) const;
  void resolve_static(const ShardQuotas& on_shard, ClientThrottle& throttle) const;

  const std::vector<Shard*> shards_;
  IpQuotas ip_quotas_;  // Used on the first shard.
  const Settings settings_;
  const std::shared_ptr<QuotaScope> scope_;          // For clients without a tenant.
  std::vector<std::unique_ptr<ShardQuotas>> parts_;  // One part per shard.
  std::uint64_t version_ = 0;                        // The version applied last.  Used on the first shard.
  const std::shared_ptr<Budgets> budgets_;
};

}  // namespace muir::server
