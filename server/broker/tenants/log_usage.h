#pragma once

#include <cstdint>
#include <memory>
#include <unordered_map>
#include <vector>

#include "server/broker/services/broker_services.h"
#include "server/broker/tenants/shard_log_sizes.h"
#include "server/tenancy/tenant/tenant_set.h"

namespace muir::server {

// Measures the disk space and the producer states of each tenant's logs on this broker.  Between two measurements,
// Produce adds to the same counters.
// Owner: the TenantUpkeep; used on the first shard.
class LogUsage {
 public:
  struct Sizes {
    std::int64_t disk_bytes = 0;
    std::int64_t producer_bytes = 0;  // With the descriptions of remote segments.
    std::int64_t remote_bytes = 0;

    bool operator==(const Sizes&) const = default;
  };
  using SizesByTenant = std::unordered_map<std::shared_ptr<TenantUsage>, Sizes>;

  // Updates the TenantUsage of each tenant that has or had logs here, or is `active`.  Deleted files are not counted,
  // so those of a tenant with max.stored.bytes are removed without waiting for file.delete.delay.ms.
  Task<void> measure(BrokerServices& broker, std::shared_ptr<const TenantSet> tenants,
                     std::vector<std::shared_ptr<TenantUsage>> active);

 private:
  std::vector<ShardLogSizes> by_shard_;
  SizesByTenant measured_;
};

}  // namespace muir::server
