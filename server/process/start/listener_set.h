#pragma once

#include <cstdint>
#include <memory>

#include "server/net/server.h"
#include "server/net/tls_reload.h"
#include "server/process/start/connection_limits.h"

namespace muir::server {

// Starts and reloads the listeners of a node or a proxy: their TLS, logins, limits and authorizer.  prepare() checks
// what can fail, and publish() cannot fail.  Owner: the NodeListeners or the ProxyServer.
class ListenerSet {
 public:
  using ConfigPtr = std::shared_ptr<const BrokerConfig>;

  ListenerSet(CurrentTls& tls, Pool& pool, const Clock& clock, const ConfigPtr& config)
      : tls_(tls), clock_(clock), tls_reload_(tls, pool, clock, config), config_(config) {}

  // Checks the files and hosts that `config` names, and returns the options for open().  Before open() it also installs
  // the certificates.  `may_fail_fast` is that of start_strimzi_handlers().  Blocks; called on the main thread.
  ConfigResult<NetServer::Options> prepare(const BrokerConfig& config, bool may_fail_fast);

  // Creates the server.  `services` outlives this object.  Called before the shards run.
  void open(Services& services, NetServer::Options options);

  NetServer& net() const { return *net_; }  // After open().
  TlsReload& tls_reload() { return tls_reload_; }

  // Binds a port with the logins of `config`, as NetServer::bind().  The error is for the operator.
  ConfigResult<std::uint16_t> bind(const BrokerConfig& config, const Endpoint& endpoint, bool is_of_controller,
                                   PassedListener passed = {});

  // These functions run on the first shard:
  ConfigResult<> listen(const Endpoint& endpoint, std::uint16_t port);
  // Begins to check the files of key and trust stores for changes, unless that has begun.
  void watch_tls_files();
  // Applies the logins, the limits and, if the process has a CurrentAuthorizer, the super users.  tls_reload() applies
  // the certificates.
  void publish(ConfigPtr config);
  // Waits for the requests in progress, up to drain_timeout().  Returns how many connections are still busy.
  Task<std::int32_t> drain(NetServer::Kind kind);
  std::chrono::milliseconds drain_timeout() const;

 private:
  Task<void> follow_limits();

  CurrentTls& tls_;
  const Clock& clock_;
  TlsReload tls_reload_;
  ConfigPtr config_;  // That of the last publish().
  Services* services_ = nullptr;
  std::unique_ptr<NetServer> net_;
  ConnectionLimitsReader prepared_limits_;  // Belongs to the main thread.
  ConnectionLimitsReader limits_;
  bool is_watching_files_ = false;
  bool is_following_limits_ = false;
};

}  // namespace muir::server
