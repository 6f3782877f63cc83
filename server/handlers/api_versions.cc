#include <algorithm>

#include "server/kraft/channel/controller_channel.h"
#include "server/kraft/channel/node_services.h"
#include "server/metadata/image/supported_features.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/request/client_software.h"
#include "server/request/login/sasl_authentication.h"
#include "server/request/login/sasl_session.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "server/request/tenancy.h"
#include "server/tenancy/tenant/tenant.h"
#include "wire/schema/api_versions_request.h"
#include "wire/schema/api_versions_response.h"

namespace muir::server::api_versions_handler {
namespace {

using Response = wire::ApiVersionsResponse;

// Returns whether the request is valid.  It names both the cluster and the node that the client expects, or neither
// (KIP-1242).
bool is_valid(std::int16_t version, const wire::ApiVersionsRequest& request) {
  if (version < 3) return true;
  return is_software_name(request.client_software_name) && is_software_name(request.client_software_version) &&
         request.cluster_id.has_value() == (request.node_id != kNoNode.value);
}

// Returns whether the client expects another node.  Controllers do not check this, and brokers only after a login.
bool is_misdirected(RequestContext& ctx, const wire::ApiVersionsRequest& request) {
  if (!request.cluster_id || ctx.session().is_controller_listener) return false;
  if (ctx.session().sasl != nullptr && !ctx.session().sasl->principal()) return false;
  const Tenant* const tenant = ctx.session().tenant;
  const std::string& cluster_id = tenant == nullptr ? ctx.services().cluster_id : tenant->cluster_id();
  return *request.cluster_id != cluster_id || request.node_id != ctx.services().config.node_id.value;
}

// Produce 0 to 2 are always advertised, as in Kafka 4: otherwise older versions of librdkafka disable features.
Response::ApiVersion describe(const Api& api, const Session& session) {
  Response::ApiVersion version;
  version.api_key = static_cast<std::int16_t>(api.key);
  version.min_version = api.key == wire::ApiKey::PRODUCE ? std::int16_t{0} : api.oldest_version_on(session);
  version.max_version = api.version_max;
  return version;
}

// Returns whether a broker passes the API on to the active controller, in the version of the client.
bool is_forwarded(wire::ApiKey key) {
  using enum wire::ApiKey;
  constexpr wire::ApiKey kForwarded[] = {CREATE_TOPICS,
                                         DELETE_TOPICS,
                                         CREATE_ACLS,
                                         DELETE_ACLS,
                                         ALTER_CONFIGS,
                                         CREATE_PARTITIONS,
                                         CREATE_DELEGATION_TOKEN,
                                         RENEW_DELEGATION_TOKEN,
                                         EXPIRE_DELEGATION_TOKEN,
                                         ELECT_LEADERS,
                                         INCREMENTAL_ALTER_CONFIGS,
                                         ALTER_PARTITION_REASSIGNMENTS,
                                         LIST_PARTITION_REASSIGNMENTS,
                                         ALTER_CLIENT_QUOTAS,
                                         ALTER_USER_SCRAM_CREDENTIALS,
                                         DESCRIBE_QUORUM,
                                         UPDATE_FEATURES,
                                         UNREGISTER_BROKER,
                                         ADD_RAFT_VOTER,
                                         REMOVE_RAFT_VOTER,
                                         UNREGISTER_CONTROLLER};
  return std::ranges::count(kForwarded, key) > 0;
}

// A forwarded API has only the versions that the active controller serves too (KIP-590).  Requests of tenants are not
// forwarded as they are.
void describe_apis(RequestContext& ctx, Response& response) {
  const Session& session = ctx.session();
  const bool forwards =
      ctx.services().has<NodeServices>() && !session.is_controller_listener && session.tenancy == nullptr;
  const auto of_controller =
      forwards ? ctx.services().get<NodeServices>().controller.remote().versions() : std::nullopt;
  for (const Api& api : apis_of(ctx.services(), ctx.session()).all()) {
    if (!api.is_served_on(session)) continue;
    auto described = describe(api, session);
    if (of_controller && is_forwarded(api.key))
      described.max_version = std::min(described.max_version, of_controller->of(api.key));
    if (described.min_version <= described.max_version) response.api_keys.push_back(described);
  }
}

void describe_features(RequestContext& ctx, Response& response) {
  for (const auto& [name, range] : supported_features()) {
    // Clients before version 4 cannot read a minimum of 0 (KAFKA-17492).
    if (ctx.api_version < 4 && range.min == 0) continue;
    auto& feature = response.supported_features.emplace_back();
    feature.name = name;
    feature.min_version = range.min;
    feature.max_version = range.max;
  }
  const auto add = [&](std::string_view name, FeatureLevel level) {
    if (level == 0) return;
    auto& feature = response.finalized_features.emplace_back();
    feature.name = name;
    feature.min_version_level = level;
    feature.max_version_level = level;
  };
  const MetadataImage& image = ctx.image();
  add(kMetadataVersionFeature, image.features.metadata_version().value_or(0));
  for (const auto& [name, level] : image.features.finalized()) add(name, level);
  add(kKRaftVersionFeature, ctx.services().kraft_version.load(std::memory_order_relaxed));
  // The offset would show a tenant how active the others are.
  response.finalized_features_epoch = ctx.session().tenancy == nullptr ? image.last_offset.value : 0;
}

}  // namespace

// ApiVersions (API key 18): returns the APIs and versions that this listener serves, and the features of the cluster.
// Versions 0-5.  The response to an unknown version has version 0 and contains only the versions of ApiVersions, so
// that the client can retry (KIP-511).  A client that expects another node gets REBOOTSTRAP_REQUIRED, and then looks up
// the cluster again (KIP-1242).
Task<Response> handle(RequestContext& ctx, const wire::ApiVersionsRequest& request) {
  Response response;
  if (ctx.session().sasl != nullptr && ctx.session().sasl->expects_token()) {
    response.error_code = wire::ErrorCode::ILLEGAL_SASL_STATE;
    co_await fail_authentication(ctx.session(), "received ApiVersions instead of a SASL token");
    co_return response;
  }
  if (ctx.is_version_unsupported) {
    response.error_code = wire::ErrorCode::UNSUPPORTED_VERSION;
    response.api_keys.push_back(
        describe(*ctx.services().apis.find(static_cast<std::int16_t>(wire::ApiKey::API_VERSIONS)), ctx.session()));
    co_return response;
  }
  if (!is_valid(ctx.api_version, request)) {
    response.error_code = wire::ErrorCode::INVALID_REQUEST;
    co_return response;
  }
  note_software(ctx.session(), request.client_software_name, request.client_software_version);
  if (is_misdirected(ctx, request)) {
    response.error_code = wire::ErrorCode::REBOOTSTRAP_REQUIRED;
    co_return response;
  }
  describe_apis(ctx, response);
  describe_features(ctx, response);
  if (ctx.session().sasl != nullptr) ctx.session().sasl->versions_told();
  co_return response;
}

namespace {

// The body of an unknown version cannot be read; the response has version 0.
Task<Result<EncodedResponse>> serve_any_version(RequestContext& ctx, ByteView body) {
  if (wire::ApiVersionsRequest::kVersions.contains(ctx.api_version)) co_return co_await serve<handle>(ctx, body);
  ctx.is_version_unsupported = true;
  ctx.api_version = 0;
  const Response response = co_await handle(ctx, wire::ApiVersionsRequest{});
  co_return encode_response(ctx, response);
}

Task<Result<PendingResponse>> begin_any_version(RequestContext& ctx, ByteView body) {
  co_return serve_any_version(ctx, body);
}

}  // namespace

Api api() {
  Api api = make_api<handle>(Listeners::all);
  api.begin = begin_any_version;
  return api;
}

}  // namespace muir::server::api_versions_handler
