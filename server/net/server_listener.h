#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/net/server.h"

namespace muir::server {

// One port of a listener, and the connections that it has not given to a shard yet.
// Owner: the NetServer, on the shard that accepts.
struct NetServer::Listener {
  Listener(OwnedFd fd, Endpoint e, bool is_controller, SaslListener how_to_log_in)
      : bound(std::move(fd)),
        endpoint(std::move(e)),
        is_controller_listener(is_controller),
        sasl(std::move(how_to_log_in)) {}

  const std::string& name() const { return endpoint.listener_name; }
  std::size_t kind() const {
    return static_cast<std::size_t>(is_controller_listener ? Kind::controller : Kind::broker);
  }

  // Adds a socket that has begun to listen to the poll of the calling shard.  Returns whether the listener has one.
  bool watch_socket() {
    if (listening) socket.emplace(Shard::current()->sockets(), listening.release());
    return socket.has_value();
  }

  // Stops accepting, and wakes the tasks that do not wait for the quota.  Moves the socket to `kept`, if that is given.
  void close(OwnedFd* kept = nullptr) {
    is_closed = true;
    if (!watch_socket()) return;
    if (kept != nullptr) *kept = socket->release();
    socket->close();
    for (ProxyHeaderReader& reader : before_header) reader.cancel();
    if (sleeping != nullptr) sleeping->wake();
  }

  OwnedFd bound;      // The socket until it listens.  The poll would report it as ended.
  OwnedFd listening;  // From then until watch_socket().
  std::optional<ListeningSocket> socket;
  const Endpoint endpoint;  // Has the port that is bound.
  const bool is_controller_listener;
  SaslListener sasl;          // Null if the listener does not use SASL.
  Sleep* sleeping = nullptr;  // Set while accepting pauses because of a connection rate.
  boost::intrusive::list<ProxyHeaderReader> before_header;
  TaskGroup tasks;  // Accept connections, and read their headers of the PROXY protocol.
  bool is_started = false;
  bool is_closed = false;
  bool is_passed = false;                // bind() was given the socket.
  std::vector<PassedConnection> passed;  // From the process before an upgrade in place, and not served yet.
};

}  // namespace muir::server
