#include "server/handlers/steps/cluster_requests.h"
#include "server/request/serve.h"

namespace muir::server::controller_registration_handler {

// ControllerRegistration (API key 70): tells the active controller the endpoints of another one (KIP-919).  Version 0.
Task<wire::ControllerRegistrationResponse> handle(RequestContext& ctx,
                                                  const wire::ControllerRegistrationRequest& request) {
  return decide_for_node(ctx, request);
}

Api api() { return make_api<handle>(Listeners::controller); }

}  // namespace muir::server::controller_registration_handler
