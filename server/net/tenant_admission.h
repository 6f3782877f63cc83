#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "server/net/connection_quota.h"
#include "server/request/session.h"
#include "server/transport/transport.h"

namespace muir::server {

struct Services;
struct TenantListener;
struct TenantLoginRates;

// The steps of a new connection on a listener that has tenants, before its first request.  Owner: the NetServer.
class TenantAdmission {
 public:
  explicit TenantAdmission(Services& services);

  // These two run on the shard that accepts connections.
  // Gives the session its TenantSession.  `quota` has counted the connection.
  void prepare(Session& session, const ConnectionQuota& quota);
  // Tells the shards how many connections are still free.  Call it after each change of `quota`.
  void publish_room(const ConnectionQuota& quota);

  // These two run on the shard of a TLS connection.  They log why they reject it, and fail with NetErrc::closed_by_us.
  // Runs the handshake with the certificates of the tenant that owns the address.
  Task<Result<auth::Principal>> handshake(Session& session, Transport& transport) const;
  // Chooses the tenant of a client without SASL, for which the handshake was the login.
  Task<Result<>> finish_login(Session& session) const;

 private:
  Task<Result<>> choose_credentials(Session& session, Transport& transport) const;

  Services& services_;
  const std::int32_t connections_max_;  // What the descriptors and the memory of the process allow.
  const std::shared_ptr<TenantLoginRates> logins_;
  std::map<std::string, std::shared_ptr<TenantListener>> listeners_;
};

}  // namespace muir::server
