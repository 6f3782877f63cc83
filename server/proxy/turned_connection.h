#pragma once

#include <chrono>

#include "server/proxy/request_relay.h"
#include "server/request/proxy_session.h"

namespace muir::server {

// Ends the connection of a client after a switch, so that the client negotiates its versions with the new cluster.
// The requests that it has already sent are relayed first.  A producer with acks=0 would lose what it sends while the
// connection closes.  So it only gets the end of the stream, and its records are relayed until it closes its side.
// Owner: a ProxiedClient.
class TurnedConnection final : private Timer {
 public:
  static constexpr std::chrono::milliseconds kQuietTime{20};  // After it, the client has no more requests queued.
  static constexpr std::chrono::seconds kRespondingMax{10};
  static constexpr std::chrono::seconds kLifetimeMax{60};

  // The first three arguments outlive this object.
  TurnedConnection(Services& services, const Session& session, ProxySession& client, const RoutePtr& route,
                   bool has_silent_writes);

  RequestRelay& relay() { return relay_; }

  // Returns whether a request that begins now is relayed.  Otherwise it fails.
  bool admits(RelayTarget target);

  // Returns whether the connection is still read after a failed request, which then has no response.
  bool survives_failure();

  // Call it whenever the client has no request in progress any more.
  void idle();

  // Relays nothing more.
  void stop();

 private:
  void fired() override;

  ProxySession& client_;
  const Session& session_;
  Shard& shard_ = *Shard::current();
  const Instant turned_at_ = shard_.clock().now();
  RequestRelay relay_;
  bool can_relay_;
  bool has_silent_writes_;
  bool is_half_closed_ = false;
};

}  // namespace muir::server
