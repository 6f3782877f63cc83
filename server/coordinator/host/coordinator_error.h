#pragma once

#include <string>

#include "server/errors/api_error.h"

namespace muir::server {

// Returns the error of a command for a response that has a message.  Only a tenant's limit needs an explanation.
inline ApiError explain_coordinator_error(wire::ErrorCode code) {
  if (code != wire::ErrorCode::POLICY_VIOLATION) return ApiError(code);
  return {code, std::string("This cluster has reached its limit for the state of groups and producers "
                            "(max.state.bytes). Delete unused groups, or ask for a higher limit.")};
}

}  // namespace muir::server
