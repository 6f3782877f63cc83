#include "server/handlers/steps/forward.h"
#include "server/request/serve.h"
#include "wire/schema/renew_delegation_token_request.h"
#include "wire/schema/renew_delegation_token_response.h"

namespace muir::server::renew_delegation_token_handler {

// RenewDelegationToken (API key 39): changes the time at which a token expires (KIP-48).  Versions 1-2.  Forwarded to
// the controller.
Task<wire::RenewDelegationTokenResponse> handle(RequestContext& ctx, const wire::RenewDelegationTokenRequest& request) {
  return forward_token_expiry(ctx, request);
}

Api api() { return make_api<handle>(Listeners::all); }

}  // namespace muir::server::renew_delegation_token_handler
