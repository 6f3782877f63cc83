#pragma once

#include <string_view>

#include "server/config/sasl_listener.h"
#include "wire/base/task.h"

namespace muir::server {

struct Services;
struct Session;

// Returns whether the tenant that the address has chosen has an issuer, which then replaces that of the listener.
bool uses_tenant_issuer(const Session& session);

// Returns the issuer whose tokens the connection may use, or null.  It is valid until the request ends.
const SaslListenerConfig::OAuth* issuer_of(const Session& session);

// Fetches the keys of that issuer, if a fetch is due or if `token` is signed with an unknown key,
// because issuers change their keys from time to time.  Waits for the response, which is fetched on the thread pool.
// If it fails, the old keys stay in use and a line is logged.
Task<void> refresh_issuer_keys(Services& services, const Session& session, std::string_view token);

}  // namespace muir::server
