#pragma once

#include <memory>
#include <optional>

#include "server/proxy/upstream_connection.h"
#include "server/request/services.h"
#include "server/request/session.h"

namespace muir::server {

// Opens the upstream connection of one client: finds the broker, connects, logs in as the proxy, and checks
// the cluster id.
// Owner: a ProxiedClient, on its shard.
class UpstreamDial {
 public:
  using Connected = NodeResult<std::shared_ptr<UpstreamConnection>>;

  // `session` and `services` outlive this object.
  // With `passes_credentials` the client logs in on the connection, and the proxy does not.
  UpstreamDial(Services& services, const Session& session, bool passes_credentials)
      : services_(services), session_(session), passes_credentials_(passes_credentials) {}

  // Connects to `node`, or to any broker if it is kNoNode.  If the node is unknown or unreachable, asks the cluster for
  // its address.  That is not possible before a client has logged in that passes its credentials through; the result is
  // then a connection to any broker.  `route` outlives the call.
  Task<Connected> connect(const RoutePtr& route, NodeId node);

  // Makes the next connection to any broker try this address first.
  void prefer(NodeAddress address) { preferred_ = std::move(address); }

  // Checks that the broker is of the route's cluster, and tells the cluster its brokers and the outcome.  connect()
  // does this, unless the client has to log in first.
  Task<NodeResult<>> identify(const Route& route, UpstreamConnection& connection);

  // Returns whether the proxy's login on the last connection is about to expire (KIP-368).
  bool needs_login() const { return next_login_ != Instant::max() && services_.clock.now() >= next_login_; }
  Task<NodeResult<>> log_in(const Route& route, UpstreamConnection& connection);

  // Makes connect() fail in a later loop turn, and every later call.
  void cancel();
  // Makes cancel() leave the last connection open.
  void release() { last_.reset(); }

 private:
  Task<Connected> connect_to(const RoutePtr& route, NodeAddress address);
  Task<Connected> connect_to_any(const RoutePtr& route);
  Task<Connected> connect_after_look_up(const RoutePtr& route, NodeId node, std::optional<NodeAddress> unreachable,
                                        NodeError why);

  Services& services_;
  const Session& session_;
  const bool passes_credentials_;
  std::optional<NodeAddress> preferred_;
  ConnectAttempt attempt_;
  std::weak_ptr<UpstreamConnection> last_;
  Instant next_login_ = Instant::max();
};

}  // namespace muir::server
