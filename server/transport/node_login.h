#pragma once

#include <chrono>

#include "server/runtime/pool.h"
#include "server/transport/node_connection.h"
#include "server/transport/node_security.h"

namespace muir::server {

// Authenticates a new connection by SASL.  By SCRAM and GSSAPI the node proves who it is, too.  Fails with the node's
// own error message if it has sent one.  Keys are derived on `pool`, or on this thread if it is null.  Also renews the
// session of a connection that has logged in before, and sets NodeConnection::next_login().
Task<NodeResult<>> log_in(NodeConnection& connection, const ClientLogin& login, Pool* pool,
                          std::chrono::milliseconds timeout);

// A connection of any kind, as far as a login needs it.
class LoginChannel {
 public:
  virtual const NodeAddress& address() const = 0;

  // Sends a request and waits for its response, whose views are valid until the next call.
  virtual Task<NodeResult<>> exchange(MessagePair messages) = 0;

 protected:
  ~LoginChannel() = default;
};

// The same on a channel, which may have logged in before (KIP-368).  Returns when the session has to be renewed, or
// Instant::max() if it has no limit.
Task<NodeResult<Instant>> log_in(LoginChannel& channel, const ClientLogin& login, Pool* pool);

}  // namespace muir::server
