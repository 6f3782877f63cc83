#include "server/errors/to_wire.h"
#include "server/handlers/steps/broker_settings.h"
#include "server/handlers/steps/forward.h"
#include "server/handlers/steps/tls_settings_check.h"
#include "server/kraft/controller/alter_configs_screening.h"
#include "server/request/large_request.h"
#include "server/request/serve.h"
#include "wire/schema/alter_configs_request.h"
#include "wire/schema/alter_configs_response.h"

namespace muir::server::alter_configs_handler {
namespace {

using Request = wire::AlterConfigsRequest;
using Response = wire::AlterConfigsResponse;

// Returns the error for every resource, if the controller did not handle the request.
Response refuse(const Request& request, const Error& error) {
  Response response;
  for (const auto& resource : request.resources) {
    auto& result = response.responses.emplace_back();
    result.resource_type = resource.resource_type;
    result.resource_name = resource.resource_name;
    result.error_code = to_wire(error);
  }
  return response;
}

}  // namespace

// AlterConfigs (API key 33): replaces all dynamic settings of topics, brokers, groups and client-metrics subscriptions.
// Versions 0-2; deprecated in favour of IncrementalAlterConfigs (KIP-339).  A broker checks the request before it
// forwards it to the controller.  On the controller's listener only the controller checks it.
Task<Response> handle(RequestContext& ctx, const Request& request) {
  if (ctx.session().is_controller_listener) {
    auto decided = co_await forward(ctx, request);
    if (!decided) co_return refuse(request, decided.error());
    co_return std::move(*decided);
  }
  std::optional<BrokerConfig> wanted;
  const auto may_alter_brokers = [&ctx] { return ctx.may_cluster(auth::Operation::ALTER_CONFIGS); };
  Screening<Request> screening(request, ctx.services().config.node_id, may_alter_brokers,
                               check_broker_settings(ctx, true, wanted));
  auto screened = co_await screen(ctx, screening);
  if (wanted) {
    const auto problem = co_await check_tls(ctx, std::move(*wanted));
    if (problem) refuse_own(screened, request, ctx.services().config.node_id, *problem);
  }
  Response decided;
  if (!screened.remaining.resources.empty()) {
    auto committed = co_await forward(ctx, screened.remaining);
    if (!committed) co_return refuse(request, committed.error());
    decided = std::move(*committed);
  }
  const auto texts = std::make_shared<KeptTexts>();
  ctx.keep_alive(texts);
  Response response;
  co_await run_in_background_if_large(ctx, [&] { response = reassemble(request, screened.answers, decided, *texts); });
  co_return response;
}

Api api() { return make_api<handle>(Listeners::all); }

}  // namespace muir::server::alter_configs_handler
