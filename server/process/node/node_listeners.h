#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/config/keys/endpoint.h"
#include "server/process/node/dynamic_listeners.h"
#include "server/process/node/dynamic_tls.h"
#include "server/process/start/listener_set.h"
#include "server/process/start/shared_server.h"

namespace muir::server {

// Binds the listeners of a node, determines their advertised addresses, and applies changed settings.
// Owner: the Node.
class NodeListeners {
 public:
  explicit NodeListeners(SharedServer& shared);

  // Before open().  See NetServer::Options.
  void on_heartbeats_ended(std::function<void(NodeId, std::int64_t)> handler) {
    heartbeats_ended_ = std::move(handler);
  }

  // Makes open() take its sockets from the process before an upgrade in place.  `handover` outlives the start.
  void inherit(Handover& handover) { inherited_ = &handover; }

  // Makes the stop leave the sockets open, and move them to `handover`, which outlives this.
  void keep_sockets(Handover& handover) { passing_ = &handover; }

  // Returns the ports of the file's listeners.
  std::vector<std::uint16_t> ports() const;

  // Binds the file's listeners.  They refuse connections until listen().  `services` outlives this.  Blocks; called
  // before the shards run.  On failure returns an error message for the operator.
  ConfigResult<> open(Services& services);

  // Returns the endpoints to advertise for the `configured` ones: with the port that the system chose, and with this
  // machine's host name instead of the wildcard address.
  std::vector<Endpoint> advertised(const std::vector<Endpoint>& configured) const;

  // Returns the endpoints that the broker registers.  Without advertised.listeners they include dynamic listeners.
  std::vector<Endpoint> registered() const;

  // Returns the listeners that open() has bound, for the log: `PLAINTEXT://:9092,CONTROLLER://:9093`.
  std::string to_string() const;

  const NetServer& net() const { return set_.net(); }  // After open().

  // These functions run on the first shard:
  // Lets new connections wait for start().  Fails if another process has taken a port since open().
  ConfigResult<> listen(NetServer::Kind kind);
  Task<void> start(NetServer::Kind kind);
  // Begins to check the files of key and trust stores for changes, unless start() has done that.
  void watch_tls_files() { set_.watch_tls_files(); }
  void set_ip_rates(const IpConnectionRates& rates) { set_.net().set_ip_rates(rates); }
  Task<void> reconfigure(std::shared_ptr<const BrokerConfig> config);
  // Stops reading requests on the broker's listeners, and waits briefly for those in progress.
  Task<void> begin_draining();
  // Waits for the requests in progress, up to muir.shutdown.drain.timeout.ms, and ends all connections.
  Task<void> stop(NetServer::Kind kind);

  bool are_inherited() const { return inherited_ != nullptr && inherited_->paused_at != Instant{}; }

 private:
  ConfigResult<> bind();

  SharedServer& shared_;
  ListenerSet set_;
  DynamicTls dynamic_tls_;
  std::function<void(NodeId, std::int64_t)> heartbeats_ended_;
  std::optional<DynamicListeners> dynamic_;                // After open().
  std::vector<std::pair<Endpoint, std::uint16_t>> bound_;  // By open(), with their actual ports.
  Handover* inherited_ = nullptr;
  Handover* passing_ = nullptr;  // Null unless the node stops for an upgrade in place.
  std::string host_name_;        // Advertised instead of the wildcard address.
};

}  // namespace muir::server
