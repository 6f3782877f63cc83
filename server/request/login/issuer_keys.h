#pragma once

#include <string_view>

#include "server/config/sasl_listener.h"
#include "wire/base/task.h"

namespace muir::server {

struct Services;

// Fetches the keys of the token issuer of a listener, if a fetch is due or if `token` is signed with an unknown key,
// because issuers change their keys from time to time.  Waits for the response, which is fetched on the thread pool.
// If it fails, the old keys stay in use and a line is logged.
Task<void> refresh_issuer_keys(Services& services, const SaslListenerConfig::OAuth& oauth, std::string_view token);

}  // namespace muir::server
