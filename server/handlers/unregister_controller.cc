#include "server/handlers/steps/forward.h"
#include "server/request/serve.h"

namespace muir::server::unregister_controller_handler {

// UnregisterController (API key 94): removes the registration of a controller that will not come back.  Version 0.
// Forwarded to the controller.
Task<wire::UnregisterControllerResponse> handle(RequestContext& ctx, const wire::UnregisterControllerRequest& request) {
  return forward_cluster_change(ctx, request);
}

Api api() { return make_api<handle>(Listeners::all); }

}  // namespace muir::server::unregister_controller_handler
