#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "server/net/current_tls.h"
#include "server/net/server.h"
#include "server/net/tls_reload.h"
#include "server/process/start/connection_limits.h"
#include "server/proxy/proxy_settings.h"
#include "server/request/services.h"

namespace muir::server {

// The ports of a proxy: for each listener the bootstrap port, and those of the brokers.  A port stays bound when a
// reload no longer needs it; its connections are then closed at their first request. Owner: the ProxyServer.
class ProxyListeners {
 public:
  // `services` outlives this object.
  ProxyListeners(Services& services, std::shared_ptr<const BrokerConfig> config)
      : services_(services),
        tls_reload_(services.get<CurrentTls>(), services.pool, services.clock, std::move(config)) {}

  // Loads the certificates and creates the server.  Blocks; called before the shards run.
  ConfigResult<> open();

  // Checks what can fail in `config`, and returns its limits.  Blocks; called on the main thread.
  ConfigResult<ConnectionLimits> prepare(const BrokerConfig& config);

  const NetServer& net() const { return *net_; }  // After open().

  // These functions run on the first shard:
  ConfigResult<> bind(const ProxySettings& settings);  // Binds the ports that are not bound yet.
  void start();                                        // Accepts connections on all bound ports.
  void set_ip_rates(const IpConnectionRates& rates) { net_->set_ip_rates(rates); }
  void set_upstreams(CurrentTls::Clients stores) { tls_reload_.set_upstreams(std::move(stores)); }
  Task<void> reconfigure(std::shared_ptr<const BrokerConfig> config, ConnectionLimits limits);
  Task<void> stop();

 private:
  Services& services_;
  TlsReload tls_reload_;
  ConnectionLimitsReader limits_;
  std::unique_ptr<NetServer> net_;
  std::set<std::pair<std::string, std::uint16_t>> bound_;  // By listener name and port.
  bool is_watching_files_ = false;
};

}  // namespace muir::server
