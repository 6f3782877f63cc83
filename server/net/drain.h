#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "server/net/connection.h"
#include "server/net/handover.h"

namespace muir::server {

// One visit to the connections of a stopping process.  It closes or releases those that have nothing in progress.
// Owner: the NetServer, which lends it to one shard after the other.
struct DrainRound {
  void visit(Connection& connection);

  bool keeps_sockets = false;     // For an upgrade in place.
  bool waits_for_logins = false;  // Otherwise a connection is closed when its login waits for the client.

  std::vector<std::pair<std::string, PassedConnection>> released;  // With the names of their listeners.
  std::int32_t closed = 0;
  std::int32_t busy = 0;  // Connections that need another round.
};

}  // namespace muir::server
