#pragma once

#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "server/handlers/all_apis.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/process/proxy/upstream_watch.h"
#include "server/process/start/listener_set.h"
#include "server/proxy/access_removals.h"
#include "server/proxy/links/proxy_links.h"
#include "server/proxy/proxy_apis.h"
#include "server/proxy/proxy_services.h"
#include "server/proxy/tenants/tenant_keepers.h"
#include "server/request/current_authorizer.h"
#include "server/request/services.h"
#include "server/request/token_credentials.h"
#include "server/runtime/pool.h"
#include "server/tenancy/audit/audit_log.h"
#include "server/tenancy/quota/client_quota_manager.h"
#include "server/tenancy/tenant/tenant_addresses.h"
#include "server/tenancy/tenant/tenant_cache.h"

namespace muir::server {

class AdminListener;

// A proxy, from its configuration to a clean stop.  It has the threads and the request pipeline of a broker, and no
// log. Owner: the main thread, which calls start(), any number of reload(), and stop().
class ProxyServer {
 public:
  explicit ProxyServer(ProxySettings settings);
  ~ProxyServer();

  // Returns when clients are served, or an error message for the operator.  The upstream clusters need not be
  // reachable.  stop() must follow in both cases.
  ConfigResult<> start();

  // Applies all of the new settings, or none of them.
  ConfigResult<> reload(const ProxySettings& next);

  // Returns whether the last reload() has failed because a cluster accepts only the old credentials of the proxy.
  bool waits_for_upstream() const { return waits_for_upstream_; }

  // Applies each of these changes that is valid, also while files that the settings name cannot be used.
  void remove_access(std::span<const KeyChanges> removals);

  // Brings the problems with the addresses of tenants in the list of troubles up to date.
  void check_addresses();

  // Finishes the requests in progress, closes every connection, and returns when every shard has ended.
  void stop();

  const ProxySettings& settings() const { return settings_; }

 private:
  // The objects that one version of the settings needs.
  struct Prepared {
    Routes routes;
    std::shared_ptr<const TenantSet> tenants;
    TenantGatesOfListeners tenant_gates;
  };

  ConfigResult<Routes> make_routes(const ProxySettings& settings);
  ConfigResult<> apply(const ProxySettings& settings, Routes routes);
  ConfigResult<> bind(const ProxySettings& settings);
  Task<void> stop_listeners();
  Task<void> publish(const ProxySettings& settings, const Prepared& next, ConfigResult<>& outcome);
  void publish_on_this_shard(const ProxySettings& settings, const Prepared& next);

  ProxySettings settings_;
  const std::shared_ptr<const BrokerConfig> config_;  // That of the start.
  const std::string cluster_id_;                      // Empty: each listener has that of its upstream cluster.
  const Clock& clock_ = system_clock();
  const auth::Authorizer authorizer_;  // That of the start.
  CurrentAuthorizer current_authorizer_{authorizer_};
  AuditLog audit_{clock_};
  const std::vector<std::unique_ptr<Shard>> owned_shards_;
  const std::vector<Shard*> shards_;
  Pool pool_;
  Pool request_pool_;
  Pool login_pool_;
  MetadataCache metadata_;  // Its image has only the access rules of the file.
  TenantCache tenants_;
  CurrentTls tls_;
  ClientQuotaManager quotas_;
  TokenCredentials token_credentials_;
  const ApiTable broker_apis_{all_apis()};
  const ApiTable apis_{proxy_apis(authorizer_.is_configured() ? ProxyClients::authorized : ProxyClients::unchecked)};
  const ApiTable tenant_apis_{proxy_apis(ProxyClients::of_tenants)};
  ProxyServices proxy_{broker_apis_, {}};
  ProxyLinks links_{proxy_, shards_};
  UpstreamWatch watch_{proxy_};
  TenantKeepers keepers_{pool_};
  Services services_;
  Prepared current_;
  AddressTroubles address_troubles_;
  ListenerSet listeners_{tls_, pool_, clock_, config_};
  // By listener name and port.  A port stays bound when a reload no longer needs it; its connections are then closed at
  // their first request.
  std::set<std::pair<std::string, std::uint16_t>> bound_;
  std::unique_ptr<AdminListener> admin_;  // Null without muir.admin.listener.
  bool has_started_ = false;
  bool waits_for_upstream_ = false;
};

}  // namespace muir::server
