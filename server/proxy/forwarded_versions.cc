#include "server/proxy/forwarded_versions.h"

#include <algorithm>
#include <utility>

#include "server/proxy/proxied_client.h"
#include "server/request/client_software.h"
#include "server/request/encode_response.h"
#include "server/request/login/sasl_authentication.h"
#include "server/request/login/sasl_session.h"
#include "server/request/tenancy.h"
#include "server/request/throttle.h"
#include "server/tenancy/tenant/tenant.h"
#include "server/tenancy/tenant/unknown_tags.h"
#include "wire/codec/reader.h"
#include "wire/schema/api_versions_request.h"
#include "wire/schema/api_versions_response.h"

namespace muir::server {
namespace {

using Request = wire::ApiVersionsRequest;
using Response = wire::ApiVersionsResponse;
using wire::ApiKey;
using wire::ErrorCode;

Response::ApiVersion versions_of(ApiKey key, std::int16_t min, std::int16_t max) {
  Response::ApiVersion versions;
  versions.api_key = static_cast<std::int16_t>(key);
  versions.min_version = min;
  versions.max_version = max;
  return versions;
}

Result<EncodedResponse> refuse(RequestContext& ctx, ErrorCode error) {
  Response response;
  response.error_code = error;
  if (error == ErrorCode::UNSUPPORTED_VERSION)
    response.api_keys.push_back(versions_of(ApiKey::API_VERSIONS, Request::kVersions.min, Request::kVersions.max));
  return encode_response(ctx, response);
}

// A client can name the cluster and the node that it expects (KIP-1242).  The broker checks them, except for a tenant,
// who knows both by other ids.  As in Kafka, nobody checks them before a login.
// A switch changes both, and a client that bootstraps again would give up its requests on all other connections.
ErrorCode check_expected_node(const Session& session, const ProxiedClient& client, Request& request) {
  if (request.cluster_id.has_value() != (request.node_id != kNoNode.value)) return ErrorCode::INVALID_REQUEST;
  if (!request.cluster_id || (session.is_authenticated && session.tenancy == nullptr && !client.route()->is_linked))
    return ErrorCode::NONE;
  const std::string_view cluster_id = *std::exchange(request.cluster_id, std::nullopt);
  const std::int32_t number = std::exchange(request.node_id, kNoNode.value);
  if (!session.is_authenticated || session.tenancy == nullptr) return ErrorCode::NONE;
  const auto node_id = session.tenant->nodes().node_id_of(number);
  const bool is_the_node = node_id && (client.node() == kNoNode || client.node() == NodeId{*node_id});
  return is_the_node && cluster_id == session.tenant->cluster_id() ? ErrorCode::NONE : ErrorCode::REBOOTSTRAP_REQUIRED;
}

// Sets the version of the context to that of the response.
Result<> decode_response(RequestContext& ctx, ByteView body, Response& response) {
  if (static_cast<ErrorCode>(wire::Reader(body).read_int16()) == ErrorCode::UNSUPPORTED_VERSION) ctx.api_version = 0;
  wire::Reader reader(body, ctx.decoded_bytes_max());
  return decode(reader, ctx.api_version, response);
}

void hide_cluster(Response& response) {
  drop_unknown_tags(Response::table(), &response);
  // The epoch is an offset in the metadata log, which would show a tenant how active the others are.
  response.finalized_features_epoch = std::min<std::int64_t>(response.finalized_features_epoch, 0);
}

Task<Result<EncodedResponse>> respond_with(RequestContext& ctx, ProxiedClient& client, ByteView body,
                                           UpstreamConnection* upstream) {
  Session& session = ctx.session();
  Response response;
  if (const auto decoded = decode_response(ctx, body, response); !decoded)
    co_return client.fail(node_error(NodeErrc::malformed_response, "ApiVersions: " + decoded.error().message()));
  const bool has_succeeded = response.error_code == ErrorCode::NONE;
  if (has_succeeded && upstream != nullptr) upstream->learn_versions(response);
  if (upstream == nullptr) response.throttle_time_ms = 0;  // It was meant for another client.
  limit_versions(response, apis_of(ctx.services(), session),
                 has_succeeded && !client.route()->settings.passes_credentials);
  if (session.tenancy != nullptr) hide_cluster(response);
  if (session.sasl != nullptr && has_succeeded) session.sasl->versions_told();
  if (ctx.throttle != nullptr) {
    const std::int32_t throttle_time_ms = co_await throttle_request(ctx);
    response.throttle_time_ms = std::max(response.throttle_time_ms, throttle_time_ms);
  }
  co_return encode_response(ctx, response);
}

Task<Result<EncodedResponse>> forward(RequestContext& ctx, ProxiedClient& client, Request& request) {
  if (ctx.session().sasl != nullptr && !ctx.session().is_authenticated) {
    const ProxiedClient::VersionsRequest postponed{ctx.api_version, std::string(ctx.client_id),
                                                   std::string(request.client_software_name),
                                                   std::string(request.client_software_version)};
    const auto known = co_await client.versions_before_login(postponed);
    if (!known) co_return known.error();
    co_return co_await respond_with(ctx, client, *known, nullptr);
  }
  if (ctx.session().tenancy != nullptr) drop_unknown_tags(Request::table(), &request);
  const auto upstream = co_await client.upstream(ctx.api_key);
  if (!upstream) co_return upstream.error();
  const auto write_body = [&ctx, &request](wire::Writer& writer) { return encode(writer, ctx.api_version, request); };
  const auto received = co_await (*upstream)->exchange(ctx.api_key, ctx.api_version, ctx.client_id, write_body);
  if (!received) co_return client.fail(received.error());
  co_return co_await respond_with(ctx, client, received->body, *upstream);
}

Task<Result<EncodedResponse>> serve_versions(RequestContext& ctx, ProxiedClient& client, ByteView body) {
  Session& session = ctx.session();
  const bool is_known = Request::kVersions.contains(ctx.api_version);
  if (!is_known) ctx.api_version = 0;
  if (session.sasl != nullptr && session.sasl->expects_token()) {
    co_await fail_authentication(session, "received ApiVersions instead of a SASL token");
    co_return refuse(ctx, ErrorCode::ILLEGAL_SASL_STATE);
  }
  if (!is_known) co_return refuse(ctx, ErrorCode::UNSUPPORTED_VERSION);
  Request request;
  wire::Reader reader(body, ctx.decoded_bytes_max());
  if (const auto decoded = decode(reader, ctx.api_version, request); !decoded) co_return decoded.error();
  note_software(session, request.client_software_name, request.client_software_version);
  const ErrorCode error = check_expected_node(session, client, request);
  if (error != ErrorCode::NONE) co_return refuse(ctx, error);
  co_return co_await forward(ctx, client, request);
}

}  // namespace

void limit_versions(Response& response, const ApiTable& served, bool logs_in_clients) {
  std::vector<Response::ApiVersion> common;
  for (const Api& api : served.all()) {
    if (logs_in_clients && (api.key == ApiKey::SASL_HANDSHAKE || api.key == ApiKey::SASL_AUTHENTICATE)) {
      common.push_back(versions_of(api.key, api.version_min, api.version_max));
      continue;
    }
    const auto upstream =
        std::ranges::find(response.api_keys, static_cast<std::int16_t>(api.key), &Response::ApiVersion::api_key);
    if (upstream == response.api_keys.end()) continue;
    const std::int16_t min = std::max(upstream->min_version, api.version_min);
    const std::int16_t max = std::min(upstream->max_version, api.version_max);
    if (min > max) continue;
    upstream->min_version = min;
    upstream->max_version = max;
    common.push_back(std::move(*upstream));
  }
  response.api_keys = std::move(common);
}

Task<Result<PendingResponse>> begin_api_versions(RequestContext& ctx, ByteView body) {
  co_return serve_versions(ctx, ProxiedClient::of(ctx), body);
}

}  // namespace muir::server
