#include "server/handlers/steps/cluster_requests.h"
#include "server/request/serve.h"

namespace muir::server::broker_registration_handler {

// BrokerRegistration (API key 62): registers a broker, or a new process of it, with the active controller (KIP-631).
// Versions 0-4.
Task<wire::BrokerRegistrationResponse> handle(RequestContext& ctx, const wire::BrokerRegistrationRequest& request) {
  return decide_for_node(ctx, request);
}

Api api() { return make_api<handle>(Listeners::controller); }

}  // namespace muir::server::broker_registration_handler
