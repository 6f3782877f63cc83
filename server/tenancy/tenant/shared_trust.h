#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "server/tenancy/tenant/tenant_set.h"

// Keeps the clients of one tenant out of another that has the same token issuer or CA.  Each function visits all
// tenants, and the first call reads their CAs.
namespace muir::server {

// Fails if `wanted` would share its clients with a tenant of `tenants`, unless it does so with `before` already.
// `before` may be null.
ConfigResult<> check_trust_is_own(const TenantSet& tenants, const TenantSettings* before, const TenantSettings& wanted,
                                  const BrokerConfig& broker);

// These return why a credential that `own` has verified may be of another tenant's client, or an empty text.
std::string ambiguity_of_token(const TenantSet& tenants, const Tenant& own, std::string_view token,
                               std::int64_t now_ms);
std::string ambiguity_of_certificate(const TenantSet& tenants, const Tenant& own, std::string_view ids);

}  // namespace muir::server
