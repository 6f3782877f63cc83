#pragma once

#include <cstdint>
#include <memory>
#include <unordered_map>
#include <vector>

#include "server/broker/services/broker_services.h"
#include "server/broker/tenants/shard_log_sizes.h"
#include "server/request/services.h"
#include "server/tenancy/tenant/tenant_set.h"

namespace muir::server {

// Measures the disk space and the producer states of each tenant's logs on this broker, and removes what the tenant no
// longer needs of them.  Between two measurements, Produce adds to the same counters.
// Owner: the TenantUpkeep; used on the first shard.
class LogUsage {
 public:
  // `services` are those of a broker with tenants, and outlive this object.
  explicit LogUsage(const Services& services) : services_(services) {}

  // Updates the TenantUsage of each tenant that has or had logs here, or is `active`.  Deleted files are not counted,
  // so those of a tenant with max.stored.bytes are removed without waiting for file.delete.delay.ms.  `brokers` is the
  // number of those that serve tenants.
  Task<void> measure(std::shared_ptr<const TenantSet> tenants, std::vector<TenantSet::TenantPtr> active,
                     std::size_t brokers);

 private:
  struct Measured {
    TenantSet::TenantPtr tenant;
    ShardLogSizes::Sizes sizes;
    Instant searched_at{};  // For idle producers.
  };
  using ByTenant = std::unordered_map<const TenantUsage*, Measured>;

  static Task<void> add_sizes(ShardLogSizes& logs, const TenantSet& tenants, ByTenant& measured);
  Task<void> sum_up(const TenantSet& tenants, std::size_t brokers);
  Task<bool> remove_idle_producers(Measured& measured);
  Task<void> visit_producers(const Tenant& tenant, std::function<void(Partition&)> visit);

  const Services& services_;
  std::vector<ShardLogSizes> by_shard_;
  ByTenant measured_;
};

}  // namespace muir::server
