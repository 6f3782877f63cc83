#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <sys/socket.h>

#include "server/runtime/pool.h"
#include "server/runtime/shard.h"
#include "server/transport/node_connection.h"
#include "server/transport/node_security.h"

namespace muir::server {

class RemoteCluster;

// An attempt to connect, for whoever may have to end it early.
class ConnectAttempt {
 public:
  // Makes the attempt fail soon, if there is one now.
  void abort();
  // The same, and every later one.
  void cancel();
  bool is_cancelled() const { return is_cancelled_; }

 private:
  friend class NodeDialer;
  Transport* transport_ = nullptr;        // While it is being established.
  NodeConnection* connection_ = nullptr;  // During the login.
  bool is_aborted_ = false;               // Until the next attempt.
  bool is_cancelled_ = false;
};

// Connects to other nodes from one shard, in plaintext or with TLS and SASL.
// Owner: whoever uses the connections, on that shard.
class NodeDialer {
 public:
  struct Settings {
    std::string client_id = "muir";
    std::chrono::milliseconds setup_timeout{10'000};  // For connect() and the TLS handshake, for each address.
    std::chrono::milliseconds login_timeout{30'000};  // For each request of the login.
    int receive_buffer_bytes = -1;                    // -1: the kernel adapts it.
    // How long a node may be silent before its connection counts as lost (silence.h).  It shortens the other time-outs.
    // Zero: only those apply.
    std::chrono::milliseconds silence_max{0};
    // Set for another cluster, which may be as old as Kafka 2.1 and is not trusted.  It has to admit each connection,
    // because a broker can advertise any address, and an address can pass to another cluster.
    std::shared_ptr<RemoteCluster> remote{};
    bool lacks_login = false;  // The brokers require a login that this dialer cannot make, so they tell it no id.
  };

  // Keys are derived on `pool`.  If it is null, that and the look-up of host names block the shard, which is right for
  // a program with one user.  `shard` and `pool` outlive this object and its connections.
  NodeDialer(Shard& shard, Pool* pool, std::shared_ptr<const NodeSecurity> security, Settings settings)
      : shard_(shard), pool_(pool), security_(std::move(security)), settings_(std::move(settings)) {}

  // Connects to the first address of the host that responds, requests its API versions, and logs in.  `attempt`
  // outlives the call.  With a `client`, the connection begins with a header of the PROXY protocol that names it.
  Task<NodeResult<std::shared_ptr<NodeConnection>>> connect(NodeAddress address, ConnectAttempt& attempt,
                                                            std::optional<PeerAddress> client = {});

  // Does the same up to the end of the TLS handshake, and sends no request.  This object outlives the transport.
  Task<NodeResult<std::unique_ptr<Transport>>> dial(NodeAddress address, ConnectAttempt& attempt,
                                                    std::optional<PeerAddress> client = {});

  // Logs in again on a connection of this dialer, before its SASL session expires (KIP-368).
  Task<NodeResult<>> renew_login(NodeConnection& connection);

  // Checks by an ApiVersions request that an idle connection still works.  Requires a `silence_max`.
  Task<NodeResult<>> probe(NodeConnection& connection);

  std::chrono::milliseconds silence_max() const { return settings_.silence_max; }
  Shard& shard() const { return shard_; }
  Pool* pool() const { return pool_; }
  const NodeSecurity& security() const { return *security_; }

 private:
  Task<NodeResult<std::unique_ptr<Transport>>> establish(const NodeAddress& address, sockaddr_storage where,
                                                         ConnectAttempt& attempt,
                                                         const std::optional<PeerAddress>& client);
  Task<NodeResult<>> learn_versions(NodeConnection& connection, std::chrono::milliseconds timeout);
  Task<NodeResult<>> introduce(NodeConnection& connection, ConnectAttempt& attempt);

  Shard& shard_;
  Pool* const pool_;
  const std::shared_ptr<const NodeSecurity> security_;
  const Settings settings_;
  const std::shared_ptr<NodeBuffers> buffers_ = std::make_shared<NodeBuffers>();
};

}  // namespace muir::server
