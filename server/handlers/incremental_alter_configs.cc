#include "server/handlers/steps/broker_settings.h"
#include "server/handlers/steps/forward_settings.h"
#include "server/handlers/steps/link_requests.h"
#include "server/handlers/steps/logger_levels.h"
#include "server/handlers/steps/old_setting_changes.h"
#include "server/handlers/steps/tenant_administration.h"
#include "server/kraft/controller/configs/alter_configs_screening.h"
#include "server/request/serve.h"
#include "wire/schema/incremental_alter_configs_request.h"
#include "wire/schema/incremental_alter_configs_response.h"

namespace muir::server::incremental_alter_configs_handler {
namespace {

using Request = wire::IncrementalAlterConfigsRequest;
using Response = wire::IncrementalAlterConfigsResponse;

// Returns the function that changes logger levels.  It requires ALTER_CONFIGS for the cluster on a broker's listener,
// and CLUSTER_ACTION on a controller's.
LoggerChange change_loggers(RequestContext& ctx, bool validate_only) {
  return [&ctx, validate_only](const Request::AlterConfigsResource& resource) {
    const bool is_controller = ctx.session().is_controller_listener;
    if (!ctx.may_cluster(is_controller ? auth::Operation::CLUSTER_ACTION : auth::Operation::ALTER_CONFIGS))
      return ApiError(wire::ErrorCode::CLUSTER_AUTHORIZATION_FAILED);
    return alter_loggers(resource, ctx.services().config.node_id, validate_only);
  };
}

// Changes logger levels on a controller's listener.  All other resources remain for the controller, without more
// checks.
Screened<Request> screen_loggers(const Request& request, const LoggerChange& change) {
  Screened<Request> screened;
  screened.remaining.validate_only = request.validate_only;
  for (const auto& resource : request.resources) {
    auto& result = screened.answers.emplace_back();
    if (config_resource_type_of(resource.resource_type) == ConfigResourceType::BROKER_LOGGER) {
      result = change(resource);
    } else {
      screened.remaining.resources.push_back(resource);
    }
  }
  return screened;
}

}  // namespace

// IncrementalAlterConfigs (API key 44): changes single settings of topics, brokers, groups and client-metrics
// subscriptions (KIP-339), and levels of loggers (KIP-412).  Versions 0-1.  A broker checks the request before it
// forwards it to the controller.
Task<Response> handle(RequestContext& ctx, const Request& request) {
  if (is_about_a_tenant(ctx, request)) co_return co_await alter_tenant(ctx, request);
  if (is_about_a_link(ctx, request)) co_return co_await serve_link_request(ctx, request);
  const auto current =
      with_current_settings(ctx, request, &Request::resources, &Request::AlterConfigsResource::resource_name);
  if (current) co_return co_await handle(ctx, *current);
  const LoggerChange change = change_loggers(ctx, request.validate_only);
  std::optional<BrokerConfig> wanted;
  Screened<Request> screened;
  if (ctx.session().is_controller_listener) {
    screened = screen_loggers(request, change);
  } else {
    const auto may_alter_brokers = [&ctx] { return ctx.may_cluster(auth::Operation::ALTER_CONFIGS); };
    Screening<Request> screening(request, ctx.services().config.node_id, may_alter_brokers,
                                 check_broker_settings(ctx, false, wanted), change);
    screened = co_await screen(ctx, screening);
  }
  co_return co_await forward_screened(ctx, request, screened, wanted);
}

Api api() { return make_api<handle>(Listeners::all); }

}  // namespace muir::server::incremental_alter_configs_handler
