#include "server/request/login/sasl_authentication.h"
#include "server/request/login/sasl_session.h"
#include "server/request/old_clients.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "server/runtime/metrics/shard_metrics.h"
#include "wire/schema/sasl_authenticate_request.h"
#include "wire/schema/sasl_authenticate_response.h"

namespace muir::server::sasl_authenticate_handler {

using wire::ErrorCode;

// SaslAuthenticate (API key 36): processes one message of the mechanism that SaslHandshake has chosen, and returns the
// next one (KIP-152).  Versions 0-2; the lifetime of the session since 1 (KIP-368).
Task<wire::SaslAuthenticateResponse> handle(RequestContext& ctx, const wire::SaslAuthenticateRequest& request) {
  wire::SaslAuthenticateResponse response;
  Session& session = ctx.session();
  if (session.sasl == nullptr || !session.sasl->expects_token()) {
    response.error_code = ErrorCode::ILLEGAL_SASL_STATE;
    response.error_message = "SaslAuthenticate request received after successful authentication";
    co_return response;
  }
  SaslOutcome outcome = co_await authenticate(ctx.services(), session, request.auth_bytes);
  if (outcome.has_failed) {
    // A Java client never tries again after SASL_AUTHENTICATION_FAILED.
    response.error_code = outcome.is_retriable ? ErrorCode::NETWORK_EXCEPTION : ErrorCode::SASL_AUTHENTICATION_FAILED;
    response.error_message = ctx.keep(std::move(outcome.message));
    co_return response;
  }
  if (outcome.has_repeated_nonce) note_old_client(ctx, kRepeatedNonce, 0);
  if (ctx.api_version == 0 && !session.sasl->expects_token())
    count_event(session.listener_name, ChannelEvent::logins_without_renewal);
  response.auth_bytes = as_bytes(ctx.keep(std::move(outcome.bytes)));
  response.session_lifetime_ms = outcome.session_lifetime_ms;
  co_return response;
}

Task<Result<PendingResponse>> begin_step(RequestContext& ctx, ByteView body) {
  co_return finish_login_request(ctx, serve<handle>(ctx, body));
}

Api api() {
  Api row = make_api<handle>(Listeners::all);
  row.begin = begin_step;
  return row;
}

}  // namespace muir::server::sasl_authenticate_handler
