#pragma once

#include <string_view>

#include "server/request/services.h"
#include "server/request/session.h"

namespace muir::server {

// The steps that give a connection its tenant, in brokers and proxies.  They run on the connection's shard.  Each
// returns why the connection is refused, or an empty text.

inline constexpr std::string_view kNotOfThisTenant = "the principal does not belong to the tenant of this address";

// Called before each request.  Chooses the tenant as far as it is known yet, and follows changes of its settings.
// services.tenants is not null.
std::string_view attend_tenant(Services& services, Session& session);

// Called when a client has proved by SASL that it is `principal`.  Except for kNotOfThisTenant, the text is for the
// client.
std::string_view admit_to_tenant(Services& services, Session& session, const auth::Principal& principal,
                                 bool is_by_scram);

// Returns whether the listener or the SNI name has chosen the tenant of the connection.
bool has_tenant_by_address(const Session& session);

// Returns the APIs that the connection may use.
inline const ApiTable& apis_of(const Services& services, const Session& session) {
  return session.tenancy == nullptr ? services.apis : *services.tenant_apis;
}

}  // namespace muir::server
