#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "server/config/broker_config.h"
#include "server/metadata/image/metadata_image.h"
#include "server/proxy/node_ids.h"
#include "server/proxy/route_settings.h"
#include "server/tenancy/tenant/tenant.h"

namespace muir::server {

// The file of a proxy, parsed and checked.  A value.  Secret: never logged.
struct ProxySettings {
  // With this key, a tenant takes over the data that has belonged to the tenant with this cluster id.
  static constexpr std::string_view kAdoptKey = "adopt.cluster.id";

  struct OfTenant {
    ConfigMap keys;  // After `muir.tenant.NAME.`, without the rules.
    ConfigMap rules;
    std::shared_ptr<const Tenant> tenant;
  };

  // Fails with a message that names the key, and says what is allowed.  Derives keys from passwords and may look up the
  // name of this machine, so it blocks.  Tenants and rules that are the same as in `before` are taken from there.  A
  // changed tenant keeps its usage.
  static ConfigResult<ProxySettings> read(const ConfigMap& file, const ProxySettings* before = nullptr);

  ConfigMap file;
  std::shared_ptr<const BrokerConfig> config;  // See read_listener_config().
  std::vector<RouteSettings> routes;           // One for each listener.
  NodeIds node_ids;
  ConfigMap rules;                            // After `muir.proxy.`.
  MetadataImagePtr access;                    // The ACLs, SCRAM users and quotas of clients without a tenant.
  std::vector<std::string> tenant_listeners;  // In upper case.
  std::map<std::string, OfTenant, std::less<>> tenants;
  std::int64_t queued_response_bytes_max = 0;
  std::chrono::milliseconds reload_interval{};  // Zero: never.
  std::vector<std::string> warnings;            // One line each.
};

}  // namespace muir::server
