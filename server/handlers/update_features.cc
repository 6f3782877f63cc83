#include "server/errors/to_wire.h"
#include "server/handlers/steps/forward.h"
#include "server/request/serve.h"
#include "wire/schema/update_features_request.h"
#include "wire/schema/update_features_response.h"

namespace muir::server::update_features_handler {
namespace {

using wire::ErrorCode;
using Response = wire::UpdateFeaturesResponse;

Response refuse(ErrorCode error, std::optional<std::string_view> message = std::nullopt) {
  Response response;
  response.error_code = error;
  response.error_message = message;
  return response;
}

}  // namespace

// UpdateFeatures (API key 57): finalizes levels of features such as metadata.version (KIP-584).  Versions 0-2; upgrade
// types and validation without a change since 1, one result per feature until 1.  Forwarded to the controller.
Task<Response> handle(RequestContext& ctx, const wire::UpdateFeaturesRequest& request) {
  if (!ctx.may_access_cluster())
    co_return refuse(ErrorCode::CLUSTER_AUTHORIZATION_FAILED, "Request needs ALTER permission.");
  auto response = co_await forward(ctx, request);
  if (!response) co_return refuse(to_wire(response.error()));
  co_return std::move(*response);
}

Api api() { return make_api<handle>(Listeners::all); }

}  // namespace muir::server::update_features_handler
