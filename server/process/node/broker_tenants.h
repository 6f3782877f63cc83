#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "server/broker/tenants/address_watch.h"
#include "server/broker/tenants/tenant_upkeep.h"
#include "server/broker/tenants/usage_history.h"
#include "server/process/start/shared_server.h"
#include "server/request/api_table.h"
#include "server/request/services.h"

namespace muir::server {

// The virtual clusters of a broker that has muir.tenants.listeners.
// Owner: the Node.
class BrokerTenants {
 public:
  // Checks the keys about tenants, and adds the tenants to `services`.  Returns null if the broker has none.  Called
  // before the shards run.  Both arguments outlive the result.
  static ConfigResult<std::unique_ptr<BrokerTenants>> open(SharedServer& shared, Services& services);

  // These run on the first shard, while the broker is a member of the cluster.  The only broker of a cluster returns
  // from start() when it can serve its tenants.  Several brokers need each other's listeners for that.
  Task<void> start();
  Task<void> begin_stop() { return upkeep_->begin_stop(); }
  Task<void> stop();  // After the last client has left.

 private:
  BrokerTenants(SharedServer& shared, Services& services, std::vector<TenantChange> configured);

  SharedServer& shared_;
  const ApiTable apis_;
  TenantCache cache_;
  TenantStore store_;
  std::optional<UsageHistory> history_;
  std::optional<TenantUpkeep> upkeep_;
  AddressWatch addresses_;
  TaskGroup watching_;
};

}  // namespace muir::server
