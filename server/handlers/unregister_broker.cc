#include "server/handlers/steps/forward.h"
#include "server/request/serve.h"

namespace muir::server::unregister_broker_handler {

// UnregisterBroker (API key 64): removes the registration of a broker that will not come back (KIP-631).  Version 0.
// Forwarded to the controller.
Task<wire::UnregisterBrokerResponse> handle(RequestContext& ctx, const wire::UnregisterBrokerRequest& request) {
  return forward_cluster_change(ctx, request);
}

Api api() { return make_api<handle>(Listeners::all); }

}  // namespace muir::server::unregister_broker_handler
