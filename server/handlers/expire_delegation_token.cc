#include "server/errors/to_wire.h"
#include "server/handlers/steps/forward.h"
#include "server/request/login/token_requests.h"
#include "server/request/serve.h"
#include "wire/schema/expire_delegation_token_request.h"
#include "wire/schema/expire_delegation_token_response.h"

namespace muir::server::expire_delegation_token_handler {
namespace {

using wire::ErrorCode;
using Request = wire::ExpireDelegationTokenRequest;
using Response = wire::ExpireDelegationTokenResponse;

}  // namespace

// ExpireDelegationToken (API key 40): expires a token at once or after a given time (KIP-48).  Versions 1-2.  Forwarded
// to the controller.
Task<Response> handle(RequestContext& ctx, const Request& request) {
  if (!may_ask_for_tokens(ctx.session()))
    co_return token_time_refusal<Response>(ErrorCode::DELEGATION_TOKEN_REQUEST_NOT_ALLOWED);
  auto response = co_await forward(ctx, request);
  if (!response) co_return token_time_refusal<Response>(to_wire(response.error()));
  co_return std::move(*response);
}

Api api() { return make_api<handle>(Listeners::all); }

}  // namespace muir::server::expire_delegation_token_handler
