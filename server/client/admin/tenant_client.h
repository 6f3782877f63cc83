#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/client/connection/broker_client.h"
#include "server/config/files/config_error.h"
#include "server/config/tenant_resource.h"

namespace muir::server {

// Describes and changes tenants through a listener of the operator.  Blocking; one thread.
class TenantClient {
 public:
  // Pairs of key and value.  A key without a value is deleted.
  using Changes = std::vector<std::pair<std::string, std::optional<std::string>>>;

  explicit TenantClient(BrokerClient broker) : broker_(std::move(broker)) {}

  // Returns the settings and figures of a tenant, or nothing if it does not exist.
  ClientResult<std::optional<ConfigMap>> describe(std::string_view name);

  // Fails with RESOURCE_NOT_FOUND instead.
  ClientResult<ConfigMap> describe_existing(const std::string& name);

  // Returns the state of each tenant.
  ClientResult<ConfigMap> list();

  ClientResult<> alter(std::string_view name, const Changes& changes);

 private:
  BrokerClient broker_;
};

// Turns a broker's own connection into one of a tenant's user.  After a failure the connection must not be used.
using DelegationValues = std::array<std::string, kDelegationKeys.size()>;
ClientResult<> delegate_to_tenant(BrokerClient& broker, std::string_view tenant, const DelegationValues& values,
                                  std::string_view password_id);

}  // namespace muir::server
