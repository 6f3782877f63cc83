#pragma once

#include <memory>

#include "server/request/authorizers/authorizer_settings.h"
#include "server/request/verdicts.h"

namespace muir::server {

// Returns an authorizer that asks Open Policy Agent about each action, as org.openpolicyagent.kafka.OpaAuthorizer does.
// Throws std::system_error if the system refuses to create a thread.
std::unique_ptr<RemoteAuthorizer> make_opa_authorizer(OpaSettings settings, const Clock& clock);

}  // namespace muir::server
