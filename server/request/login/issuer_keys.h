#pragma once

#include <string_view>

#include "server/config/listeners/sasl_listener.h"
#include "wire/base/task.h"

namespace muir::server {

struct Services;
struct Session;

// Returns whether the tenant that the address has chosen has an issuer, which then replaces that of the listener.
bool uses_tenant_issuer(const Session& session);

// Returns the issuer whose tokens the connection may use, or null.  It is valid until the request ends.
const SaslListenerConfig::OAuth* issuer_of(const Session& session);

// Fetches the keys of that issuer if that is due, or if `token` names an unknown key.  If that fails, the old keys stay
// in use.  Returns an empty text if the keys decide about the token: they include its key, or were fetched after the
// login began.  Otherwise the token may be right, and the text is for the log.
Task<std::string_view> wait_for_issuer_keys(Services& services, const Session& session, std::string_view token);

}  // namespace muir::server
