#include <algorithm>
#include <string>

#include "server/handlers/steps/visible_topics.h"
#include "server/metadata/image/listener_view.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/request/serve.h"
#include "wire/schema/list_config_resources_request.h"
#include "wire/schema/list_config_resources_response.h"

namespace muir::server::list_config_resources_handler {
namespace {

using wire::ErrorCode;
using Response = wire::ListConfigResourcesResponse;
using Types = std::vector<ConfigResourceType>;

// Version 0 listed client-metrics subscriptions only, under the name ListClientMetricsResources.
Types listed_types(std::int16_t version) {
  using enum ConfigResourceType;
  if (version == 0) return {CLIENT_METRICS};
  return {GROUP, CLIENT_METRICS, BROKER_LOGGER, BROKER, TOPIC};
}

void add(Response& response, ConfigResourceType type, std::string_view name) {
  response.config_resources.push_back({.resource_name = name, .resource_type = static_cast<std::int8_t>(type)});
}

// Adds groups or client-metrics subscriptions.  Only those with settings are listed.
void add_configured(RequestContext& ctx, ConfigResourceType type, Response& response) {
  for (const std::string_view name : names_with_configs(ctx.image(), type, visible_prefix(ctx)))
    add(response, type, name);
}

void add_brokers(RequestContext& ctx, ConfigResourceType type, Response& response) {
  const ListenerView view(ctx.image(), ctx.session().listener_name);
  for (const auto& [id, broker] : ctx.image().cluster.brokers())
    if (view.alive_endpoint(id) != nullptr) add(response, type, ctx.keep(std::to_string(id.value)));
}

void add_all(RequestContext& ctx, ConfigResourceType type, Response& response) {
  switch (type) {
    case ConfigResourceType::BROKER:
    case ConfigResourceType::BROKER_LOGGER:
      return add_brokers(ctx, type, response);
    case ConfigResourceType::TOPIC:
      for (const TopicImage* const topic : visible_topics(ctx)) add(response, type, topic->name.name);
      return;
    default:
      return add_configured(ctx, type, response);
  }
}

}  // namespace

// ListConfigResources (API key 74): returns the resources that can have settings (KIP-1142).  Versions 0-1.
Task<Response> handle(RequestContext& ctx, const wire::ListConfigResourcesRequest& request) {
  Response response;
  if (!ctx.may_access_cluster()) {
    response.error_code = ErrorCode::CLUSTER_AUTHORIZATION_FAILED;
    co_return response;
  }
  const Types all = listed_types(ctx.api_version);
  Types wanted = all;
  if (!request.resource_types.empty()) {
    wanted.clear();
    for (const std::int8_t type : request.resource_types) wanted.push_back(static_cast<ConfigResourceType>(type));
  }
  for (const ConfigResourceType type : wanted) {
    if (std::ranges::find(all, type) != all.end()) continue;
    response.error_code = ErrorCode::UNSUPPORTED_VERSION;
    co_return response;
  }
  for (const ConfigResourceType type : all)
    if (std::ranges::find(wanted, type) != wanted.end()) add_all(ctx, type, response);
  co_return response;
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::list_config_resources_handler
