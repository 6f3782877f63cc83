#include "server/proxy/forwarded_login.h"

#include <utility>

#include "server/proxy/proxied_client.h"
#include "server/proxy/proxy_services.h"
#include "server/request/encode_response.h"
#include "server/request/login/sasl_authentication.h"
#include "server/request/tenancy.h"
#include "wire/codec/reader.h"
#include "wire/schema/sasl_authenticate_request.h"
#include "wire/schema/sasl_authenticate_response.h"
#include "wire/schema/sasl_handshake_request.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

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
  ProxiedClient::of(ctx).log_failure("Failed authentication", node_error(NodeErrc::login_failed, std::string(why)));
  wire::SaslAuthenticateResponse response;
  response.error_code =
      is_temporary_refusal(why) ? ErrorCode::NETWORK_EXCEPTION : ErrorCode::SASL_AUTHENTICATION_FAILED;
  response.error_message = why;
  ctx.session().is_closed = true;
  return encode_response(ctx, response);
}

// After version 0 of SaslHandshake a client sends tokens without a header.  The broker gets version 1, and each token
// in a SaslAuthenticate request, so that the proxy forwards no frame that it cannot check.  A failure has no response.
template <bool kIsKerberos>
Task<Result<EncodedResponse>> forward_raw_token(RequestContext& ctx, ByteView token) {
  ProxiedClient& client = ProxiedClient::of(ctx);
  const auto upstream = co_await client.upstream(wire::ApiKey::SASL_AUTHENTICATE);
  if (!upstream) co_return upstream.error();
  wire::SaslAuthenticateRequest request;
  request.auth_bytes = token;
  wire::SaslAuthenticateResponse response;
  const MessagePair messages(request, response);
  const auto received = co_await (*upstream)->call(messages, 0);
  if (!received) co_return client.fail(received.error());
  const bool is_rejected = response.error_code != ErrorCode::NONE;
  if (is_rejected)
    co_return client.fail(node_error(NodeErrc::login_failed, "the broker rejected the client's credentials"));
  client.note_login_message(ctx, token);
  EncodedResponse encoded;
  encoded.writer.write_view(response.auth_bytes);
  // The broker's last token is a signature in SCRAM, and empty in all other mechanisms.  Kerberos does not send it.
  if (!response.auth_bytes.empty() && !as_text(response.auth_bytes).starts_with("v=")) co_return encoded;
  encoded.is_silent = kIsKerberos;
  client.forward_raw_token = nullptr;
  const std::string_view why = note_success(ctx);
  if (!why.empty()) co_return client.fail(node_error(NodeErrc::login_failed, std::string(why)));
  co_return encoded;
}

void expect_raw_tokens(ProxiedClient& client, ByteView handshake) {
  wire::Reader reader(handshake);
  wire::SaslHandshakeRequest request;
  const bool is_kerberos = decode(reader, 0, request) && request.mechanism == "GSSAPI";
  client.forward_raw_token = forward_raw_token<false>;
  if (is_kerberos) client.forward_raw_token = forward_raw_token<true>;
}

void note_login_step(RequestContext& ctx, ProxiedClient& client, ByteView body) {
  wire::Reader reader(body);
  wire::SaslHandshakeRequest handshake;
  wire::SaslAuthenticateRequest step;
  if (ctx.api_key == wire::ApiKey::SASL_HANDSHAKE) {
    if (decode(reader, ctx.api_version, handshake)) client.note_mechanism(handshake.mechanism);
  } else if (decode(reader, ctx.api_version, step)) {
    client.note_login_message(ctx, step.auth_bytes);
  }
}

Task<Result<EncodedResponse>> forward_login(RequestContext& ctx, ProxiedClient& client, ByteView body) {
  const bool has_raw_tokens = ctx.api_key == wire::ApiKey::SASL_HANDSHAKE && ctx.api_version == 0;
  const std::int16_t version = has_raw_tokens ? std::int16_t{1} : ctx.api_version;  // Both have the same fields.
  const auto upstream = co_await client.upstream(ctx.api_key);
  if (!upstream) co_return upstream.error();
  const auto write_body = [body](wire::Writer& writer) {
    writer.write_view(body);
    return Result<>(ok());
  };
  const auto received = co_await (*upstream)->exchange(ctx.api_key, version, ctx.client_id, write_body);
  if (!received) co_return client.fail(received.error());
  wire::Reader reader(received->body);
  const bool has_succeeded = static_cast<ErrorCode>(reader.read_int16()) == ErrorCode::NONE && reader.ok();
  if (ctx.api_key == wire::ApiKey::SASL_AUTHENTICATE && has_succeeded) {
    if (const std::string_view why = note_success(ctx); !why.empty()) co_return refuse_login(ctx, why);
  }
  if (has_succeeded) note_login_step(ctx, client, body);
  if (has_raw_tokens && has_succeeded) expect_raw_tokens(client, body);
  auto response = ctx.begin_response();
  if (response) response->writer.write_view(received->body);
  co_return response;
}

}  // namespace

Task<Result<PendingResponse>> begin_login(RequestContext& ctx, ByteView body) {
  ProxiedClient& client = ProxiedClient::of(ctx);
  if (client.route()->settings.passes_credentials)
    co_return finish_login_request(ctx, forward_login(ctx, client, body));
  const Api* const of_broker =
      ctx.services().get<ProxyServices>().broker_apis.find(static_cast<std::int16_t>(ctx.api_key));
  co_return co_await of_broker->begin(ctx, body);
}

}  // namespace muir::server
