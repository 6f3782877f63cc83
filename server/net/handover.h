#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/config/keys/endpoint.h"
#include "server/request/login/sasl_session.h"
#include "server/request/session.h"
#include "server/transport/transport.h"
#include "wire/base/bytes.h"
#include "wire/base/owned_fd.h"

// The sockets that a process passes to the next one in an upgrade in place (server/process/upgrade/upgrade-state.md).
namespace muir::server {

struct Services;

// A connection without TLS that has no request in progress and no unsent response.
struct PassedConnection {
  // Returns the state of `session`, without the socket and the unread bytes.  Returns nothing if it cannot be passed:
  // it uses TLS or the issuer of a tenant, or its login is incomplete or has failed.
  static std::optional<PassedConnection> of(const Session& session);

  // Gives the state to a new session on the same listener.  Returns false if the connection must be closed: its SASL
  // mechanism is not enabled, or its tenant does not admit it any more.  Call it on the shard of the connection.
  bool restore(Services& services, Session& session) const;

  OwnedFd socket;
  PeerAddress peer;   // The client's address, which may be that of a header of the PROXY protocol.
  OwnedBytes unread;  // Received bytes, from the beginning of a frame on.
  std::string client_software_name;
  std::string client_software_version;
  Instant muted_until{};
  SaslSession::Saved sasl;        // Empty on a listener without SASL.
  std::string tenant_cluster_id;  // Empty if the client has no tenant.
  bool is_tenant_by_address = false;
  bool is_tenant_user = false;  // TenantSession::is_own_user.
};

struct PassedListener {
  Endpoint endpoint;      // As it is configured: the port may be 0.
  std::string admission;  // A digest of the settings under which its connections were admitted.
  OwnedFd socket;
  std::vector<PassedConnection> connections;
};

// Everything that is passed.  Its destructor closes the sockets that were not taken.
struct Handover {
  // Closes the listeners that are not among `endpoints`, and their connections.
  void keep_only(const std::vector<Endpoint>& endpoints);

  // Removes and returns the listener of `endpoint`; it has no socket if there is none.  Closes its connections if they
  // were admitted under other settings.
  PassedListener take(const Endpoint& endpoint, const std::string& admission);

  std::vector<PassedListener> listeners;
  Instant paused_at{};      // When the old process stopped reading requests.
  std::int32_t closed = 0;  // The number of connections that either process has closed instead of passing them.
  std::int32_t taken = 0;   // The number of connections that take() has returned.
};

}  // namespace muir::server
