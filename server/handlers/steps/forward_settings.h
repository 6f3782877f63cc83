#pragma once

#include "server/handlers/steps/broker_settings.h"
#include "server/handlers/steps/forward.h"
#include "server/kraft/controller/configs/alter_configs_screening.h"
#include "server/request/large_request.h"

namespace muir::server {

// Returns the error for every resource of a change of settings that the controller did not handle.
template <class Request>
ControllerResponse<Request> refuse_all_resources(const Request& request, const Error& error) {
  ControllerResponse<Request> response;
  for (const auto& resource : request.resources) {
    auto& result = response.responses.emplace_back();
    result.resource_type = resource.resource_type;
    result.resource_name = resource.resource_name;
    result.error_code = to_wire(error);
  }
  return response;
}

// Checks the TLS files of the settings that are `wanted` for this broker, and forwards the accepted resources.
template <class Request>
Task<ControllerResponse<Request>> forward_screened(RequestContext& ctx, const Request& request,
                                                   Screened<Request>& screened, std::optional<BrokerConfig>& wanted) {
  if (wanted) {
    const auto problem = co_await check_tls(ctx, std::move(*wanted));
    if (problem) refuse_own(screened, request, ctx.services().config.node_id, *problem);
  }
  ControllerResponse<Request> decided, response;
  if (!screened.remaining.resources.empty()) {
    auto committed = co_await forward(ctx, screened.remaining);
    if (!committed) co_return refuse_all_resources(request, committed.error());
    decided = std::move(*committed);
  }
  const auto texts = std::make_shared<KeptTexts>();
  ctx.keep_alive(texts);
  co_await run_in_background_if_large(ctx, [&] { response = reassemble(request, screened.answers, decided, *texts); });
  co_return response;
}

}  // namespace muir::server
