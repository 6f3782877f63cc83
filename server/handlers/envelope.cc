#include <array>
#include <memory>

#include <arpa/inet.h>

#include "server/kraft/channel/node_services.h"
#include "server/kraft/channel/remote_controller.h"
#include "server/kraft/quorum/active_controller.h"
#include "server/net/pipeline.h"
#include "server/request/authorizers/forwarded_token.h"
#include "server/request/client_proof.h"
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

std::string read_address(ByteView bytes) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (bytes.size() != sizeof(in_addr) && bytes.size() != sizeof(in6_addr)) return "";
  ::inet_ntop(bytes.size() == sizeof(in_addr) ? AF_INET : AF_INET6, bytes.data(), text.data(), text.size());
  return text.data();
}

// Returns the session of the client whose request was passed on, or null if its principal is malformed.
std::shared_ptr<EnvelopedSession> session_of(const Session& broker, const wire::EnvelopeRequest& request) {
  wire::Reader reader(request.request_principal.value_or(ByteView()));
  const std::int16_t version = reader.read_int16();
  wire::DefaultPrincipalData data;
  if (!reader.ok() || !wire::DefaultPrincipalData::kVersions.contains(version) || !decode(reader, version, data))
    return nullptr;
  auto session = std::make_shared<EnvelopedSession>();
  session->listener_name = broker.listener_name;
  session->security_protocol = broker.security_protocol;
  session->is_controller_listener = true;
  session->is_authenticated = true;
  session->client_host = read_address(request.client_host_address);
  session->principal = {std::string(data.type), std::string(data.name)};
  const auto token = data.unknown_tagged_fields.find(RemoteController::kTokenTag);
  const auto proof = data.unknown_tagged_fields.find(RemoteController::kProofTag);
  if (token) session->access_token = decode_forwarded_token(as_text(*token));
  if (proof) session->proof = ClientProof::decode(*proof, session->principal.name);
  return (token && !session->access_token) || (proof && !session->proof) ? nullptr : session;
}

}  // namespace

// Envelope (API key 58): serves a client's request that a broker has passed on, with the client's permissions
// (KIP-590). Version 0.
Task<Response> handle(RequestContext& ctx, const wire::EnvelopeRequest& request) {
  if (!ctx.may_access_cluster()) co_return Response{.error_code = ErrorCode::CLUSTER_AUTHORIZATION_FAILED};
  Services& services = ctx.services();
  if (services.get<NodeServices>().active_controller.id() != services.config.node_id)
    co_return Response{.error_code = ErrorCode::NOT_CONTROLLER};
  const auto session = session_of(ctx.session(), request);
  if (!session) co_return Response{.error_code = ErrorCode::PRINCIPAL_DESERIALIZATION_FAILURE};
  ctx.keep_alive(session);
  Frame frame;
  frame.bytes = request.request_data;
  auto begun = co_await begin_request(services, *session, std::move(frame));
  if (!begun) co_return Response{.error_code = ErrorCode::INVALID_REQUEST};
  PendingResponse serving = std::move(*begun);
  auto served = co_await serving;
  if (session->must_be_sent_again)  // The broker does that.
    co_return Response{.error_code = ErrorCode::NOT_CONTROLLER};
  if (!served) co_return Response{.error_code = ErrorCode::INVALID_REQUEST};
  const auto bytes = std::make_shared<const OwnedBytes>(served->writer.take());
  ctx.keep_alive(bytes);
  Response response;
  response.response_data = *bytes;
  co_return response;
}

Api api() { return make_api<handle>(Listeners::controller); }

}  // namespace muir::server::envelope_handler
