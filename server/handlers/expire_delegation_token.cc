#include "server/handlers/steps/forward.h"
#include "server/request/serve.h"
#include "wire/schema/expire_delegation_token_request.h"
#include "wire/schema/expire_delegation_token_response.h"

namespace muir::server::expire_delegation_token_handler {

// ExpireDelegationToken (API key 40): expires a token at once or after a given time (KIP-48).  Versions 1-2.  Forwarded
// to the controller.
Task<wire::ExpireDelegationTokenResponse> handle(RequestContext& ctx,
                                                 const wire::ExpireDelegationTokenRequest& request) {
  return forward_token_expiry(ctx, request);
}

Api api() { return make_api<handle>(Listeners::all); }

}  // namespace muir::server::expire_delegation_token_handler
