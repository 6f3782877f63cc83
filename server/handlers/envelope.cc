#include <array>
#include <memory>

#include <arpa/inet.h>

#include "server/kraft/channel/node_services.h"
#include "server/kraft/channel/remote_controller.h"
#include "server/kraft/quorum/active_controller.h"
#include "server/net/pipeline.h"
#include "server/request/authorizers/forwarded_token.h"
#include "server/request/enveloped_session.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "wire/schema/default_principal_data.h"
#include "wire/schema/envelope_request.h"
#include "wire/schema/envelope_response.h"

namespace muir::server::envelope_handler {
namespace {

using wire::ErrorCode;
using Response = wire::EnvelopeResponse;

Response refuse(ErrorCode error) {
  Response response;
  response.error_code = error;
  return response;
}

struct Identity {
  auth::Principal principal;
  std::shared_ptr<const auth::AccessToken> token;  // May be null.
};

std::optional<Identity> read_principal(std::optional<ByteView> bytes) {
  if (!bytes) return std::nullopt;
  wire::Reader reader(*bytes);
  const std::int16_t version = reader.read_int16();
  wire::DefaultPrincipalData data;
  if (!reader.ok() || !wire::DefaultPrincipalData::kVersions.contains(version)) return std::nullopt;
  if (!decode(reader, version, data)) return std::nullopt;
  Identity identity{{std::string(data.type), std::string(data.name)}, nullptr};
  if (const auto content = data.unknown_tagged_fields.find(RemoteController::kTokenTag)) {
    identity.token = decode_forwarded_token(as_text(*content));
    if (identity.token == nullptr) return std::nullopt;
  }
  return identity;
}

std::string read_address(ByteView bytes) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (bytes.size() != sizeof(in_addr) && bytes.size() != sizeof(in6_addr)) return "";
  ::inet_ntop(bytes.size() == sizeof(in_addr) ? AF_INET : AF_INET6, bytes.data(), text.data(), text.size());
  return text.data();
}

// The session of the client whose request was passed on.
std::shared_ptr<EnvelopedSession> session_of(const Session& broker, Identity identity, std::string host) {
  auto session = std::make_shared<EnvelopedSession>();
  session->listener_name = broker.listener_name;
  session->security_protocol = broker.security_protocol;
  session->is_controller_listener = true;
  session->is_authenticated = true;
  session->client_host = std::move(host);
  session->principal = std::move(identity.principal);
  session->access_token = std::move(identity.token);
  return session;
}

}  // namespace

// Envelope (API key 58): serves a client's request that a broker has passed on, with the client's permissions
// (KIP-590). Version 0.
Task<Response> handle(RequestContext& ctx, const wire::EnvelopeRequest& request) {
  if (!ctx.may_access_cluster()) co_return refuse(ErrorCode::CLUSTER_AUTHORIZATION_FAILED);
  Services& services = ctx.services();
  if (services.get<NodeServices>().active_controller.id() != services.config.node_id)
    co_return refuse(ErrorCode::NOT_CONTROLLER);
  auto principal = read_principal(request.request_principal);
  if (!principal) co_return refuse(ErrorCode::PRINCIPAL_DESERIALIZATION_FAILURE);
  const auto session = session_of(ctx.session(), std::move(*principal), read_address(request.client_host_address));
  ctx.keep_alive(session);
  Frame frame;
  frame.bytes = request.request_data;
  auto begun = co_await begin_request(services, *session, std::move(frame));
  if (!begun) co_return refuse(ErrorCode::INVALID_REQUEST);
  PendingResponse serving = std::move(*begun);
  auto served = co_await serving;
  if (session->must_be_sent_again) co_return refuse(ErrorCode::NOT_CONTROLLER);  // The broker does that.
  if (!served) co_return refuse(ErrorCode::INVALID_REQUEST);
  const auto bytes = std::make_shared<const OwnedBytes>(served->writer.take());
  ctx.keep_alive(bytes);
  Response response;
  response.response_data = *bytes;
  co_return response;
}

Api api() { return make_api<handle>(Listeners::controller); }

}  // namespace muir::server::envelope_handler
