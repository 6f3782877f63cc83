#pragma once

#include <string>

#include "server/registry/registry_error.h"
#include "server/request/request_context.h"

namespace muir::server {

// Authenticates the requests of one connection by the SASL mechanisms of its listener: Basic counts as PLAIN or SCRAM,
// and Bearer as OAUTHBEARER.  It verifies a header only if it differs from the last one.  Owner: the HttpSession.
class HttpLogin {
 public:
  // Chooses the tenant and the principal of the session.  Wrong credentials close it after the response.
  Task<RegistryResult<>> admit(RequestContext& ctx, std::string_view authorization);

 private:
  std::string accepted_digest_;
};

}  // namespace muir::server
