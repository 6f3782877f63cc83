#pragma once

#include <string>
#include <string_view>

#include "server/request/services.h"
#include "server/request/session.h"

namespace muir::server {

class TenantSet;

// The steps that give a connection its tenant, in brokers and proxies.  They run on the connection's shard.  Each
// returns why the connection is refused, or an empty text.

inline constexpr std::string_view kNotOfThisTenant = "the principal does not belong to the tenant of this address";
inline constexpr std::string_view kNotInNetworks = "the client's address is not in the networks of the tenant";
inline constexpr std::string_view kTenantsNotLoaded = "the tenants are not loaded yet";
inline constexpr std::string_view kSecurityChanged = "The security settings have changed. Connect again.";
inline constexpr std::string_view kTooManyConnections =
    "This cluster has reached its limit of connections. See max.connections.";

// Returns whether the same client may be admitted when it tries again.
inline bool is_temporary_refusal(std::string_view why) {
  return why == kTenantsNotLoaded || why == kSecurityChanged || why == kTooManyConnections;
}

// Called before each request.  Chooses the tenant as far as it is known yet, and follows changes of its settings.
// services.tenants is not null.
std::string_view attend_tenant(Services& services, Session& session);

// Called when a client has proved by SASL that it is `principal`.  Except for kNotOfThisTenant and kNotInNetworks,
// the text is for the client.  `is_own_user`: the proof was against the users or the issuer of the address.
std::string_view admit_to_tenant(Services& services, Session& session, const auth::Principal& principal,
                                 bool is_own_user);

// Returns why the connection has lost its tenant's admission in `tenants`, or an empty text.  It changes nothing, so it
// may be called while a request is in progress.  The session has a tenant.  `proved` is null before the login has
// ended.
std::string_view lost_admission(const TenantSet& tenants, const Session& session, const auth::Principal* proved);

// Returns whether the listener or the SNI name has chosen the tenant of the connection.
bool has_tenant_by_address(const Session& session);

// Returns whether the tenant's setting `networks` allows the client.
bool is_in_networks(const Tenant& tenant, const Session& session);

// Return a text that identifies a tenant together with its client CAs, or with its issuer.  It is empty if `tenant` is
// null or has none.  A connection is served only while its address has the ids that it was verified with.
std::string authorities_id_of(const Tenant* tenant);
std::string issuer_id_of(const Tenant* tenant);

// Returns the APIs that the connection may use.
inline const ApiTable& apis_of(const Services& services, const Session& session) {
  return session.tenancy == nullptr ? services.apis : *services.tenant_apis;
}

}  // namespace muir::server
