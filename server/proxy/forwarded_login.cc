#include "server/proxy/forwarded_login.h"

#include <utility>

#include "server/proxy/proxied_client.h"
#include "server/proxy/proxy_services.h"
#include "server/request/encode_response.h"
#include "server/request/tenancy.h"
#include "wire/codec/reader.h"
#include "wire/schema/sasl_authenticate_response.h"
#include "wire/schema/sasl_handshake_response.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

Result<EncodedResponse> refuse_raw_tokens(RequestContext& ctx) {
  wire::SaslHandshakeResponse response;
  response.error_code = ErrorCode::UNSUPPORTED_VERSION;
  ctx.session().is_closed = true;
  return encode_response(ctx, response);
}

// Only the broker knows how many steps a mechanism has.  So the proxy forwards other requests after the first step has
// succeeded, and the broker refuses them until the last one has.  Returns why the tenant refuses the client, if it
// does.
std::string_view note_success(RequestContext& ctx) {
  Session& session = ctx.session();
  const std::string_view refusal = admit_to_tenant(ctx.services(), session, session.principal, false);
  session.is_authenticated = refusal.empty();
  return refusal;
}

Result<EncodedResponse> refuse_login(RequestContext& ctx, std::string_view why) {
  wire::SaslAuthenticateResponse response;
  response.error_code = ErrorCode::SASL_AUTHENTICATION_FAILED;
  response.error_message = why;
  ctx.session().is_closed = true;
  return encode_response(ctx, response);
}

Task<Result<EncodedResponse>> forward_login(RequestContext& ctx, ProxiedClient& client, ByteView body) {
  if (ctx.api_key == wire::ApiKey::SASL_HANDSHAKE && ctx.api_version == 0) co_return refuse_raw_tokens(ctx);
  const auto upstream = co_await client.upstream(ctx.api_key);
  if (!upstream) co_return upstream.error();
  const auto write_body = [body](wire::Writer& writer) {
    writer.write_view(body);
    return Result<>(ok());
  };
  const auto received = co_await (*upstream)->exchange(ctx.api_key, ctx.api_version, ctx.client_id, write_body);
  if (!received) co_return client.fail(received.error());
  wire::Reader reader(received->body);
  const bool has_succeeded = static_cast<ErrorCode>(reader.read_int16()) == ErrorCode::NONE && reader.ok();
  if (ctx.api_key == wire::ApiKey::SASL_AUTHENTICATE && has_succeeded) {
    if (const std::string_view why = note_success(ctx); !why.empty()) co_return refuse_login(ctx, why);
  }
  auto response = ctx.begin_response();
  if (response) response->writer.write_view(received->body);
  co_return response;
}

}  // namespace

Task<Result<PendingResponse>> begin_login(RequestContext& ctx, ByteView body) {
  ProxiedClient& client = ProxiedClient::of(ctx);
  if (client.route()->settings.passes_credentials) co_return forward_login(ctx, client, body);
  const Api* const of_broker =
      ctx.services().get<ProxyServices>().broker_apis.find(static_cast<std::int16_t>(ctx.api_key));
  co_return co_await of_broker->begin(ctx, body);
}

}  // namespace muir::server
