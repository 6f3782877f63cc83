#pragma once

#include <memory>

#include "server/request/authorizers/authorizer_settings.h"
#include "server/request/verdicts.h"

namespace muir::server {

// Returns an authorizer that gets the grants of each user from Keycloak, as Strimzi's KeycloakAuthorizer does.
// Throws std::system_error if the system refuses to create a thread.
std::unique_ptr<RemoteAuthorizer> make_keycloak_authorizer(KeycloakSettings settings, const Clock& clock);

}  // namespace muir::server
