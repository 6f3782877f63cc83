#include "server/errors/to_wire.h"
#include "server/handlers/steps/forward.h"
#include "server/request/serve.h"
#include "wire/schema/update_features_request.h"
#include "wire/schema/update_features_response.h"

namespace muir::server::update_features_handler {

using wire::ErrorCode;
using Response = wire::UpdateFeaturesResponse;

// UpdateFeatures (API key 57): finalizes levels of features such as metadata.version (KIP-584).  Versions 0-2; upgrade
// types and validation without a change since 1, one result per feature until 1.  Forwarded to the controller.
Task<Response> handle(RequestContext& ctx, const wire::UpdateFeaturesRequest& request) {
  if (!ctx.may_access_cluster())
    co_return Response{.error_code = ErrorCode::CLUSTER_AUTHORIZATION_FAILED,
                       .error_message = "Request needs ALTER permission."};
  auto response = co_await forward(ctx, request);
  if (!response) co_return Response{.error_code = to_wire(response.error()), .error_message = std::nullopt};
  co_return std::move(*response);
}

Api api() { return make_api<handle>(Listeners::all); }

}  // namespace muir::server::update_features_handler
