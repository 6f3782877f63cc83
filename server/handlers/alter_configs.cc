#include "server/handlers/steps/broker_settings.h"
#include "server/handlers/steps/forward_settings.h"
#include "server/handlers/steps/old_setting_changes.h"
#include "server/kraft/controller/configs/alter_configs_screening.h"
#include "server/request/serve.h"
#include "wire/schema/alter_configs_request.h"
#include "wire/schema/alter_configs_response.h"

namespace muir::server::alter_configs_handler {
namespace {

using Request = wire::AlterConfigsRequest;
using Response = wire::AlterConfigsResponse;

}  // namespace

// AlterConfigs (API key 33): replaces all dynamic settings of topics, brokers, groups and client-metrics subscriptions.
// Versions 0-2; deprecated in favour of IncrementalAlterConfigs (KIP-339).  A broker checks the request before it
// forwards it to the controller.  On the controller's listener only the controller checks it.
Task<Response> handle(RequestContext& ctx, const Request& request) {
  const auto current =
      with_current_settings(ctx, request, &Request::resources, &Request::AlterConfigsResource::resource_name);
  if (current) co_return co_await handle(ctx, *current);
  if (ctx.session().is_controller_listener) {
    auto decided = co_await forward(ctx, request);
    if (!decided) co_return refuse_all_resources(request, decided.error());
    co_return std::move(*decided);
  }
  std::optional<BrokerConfig> wanted;
  const auto may_alter_brokers = [&ctx] { return ctx.may_cluster(auth::Operation::ALTER_CONFIGS); };
  Screening<Request> screening(request, ctx.services().config.node_id, may_alter_brokers,
                               check_broker_settings(ctx, true, wanted));
  auto screened = co_await screen(ctx, screening);
  co_return co_await forward_screened(ctx, request, screened, wanted);
}

Api api() { return make_api<handle>(Listeners::all); }

}  // namespace muir::server::alter_configs_handler
