#include "server/handlers/steps/cluster_requests.h"
#include "server/request/serve.h"

namespace muir::server::allocate_producer_ids_handler {

// AllocateProducerIds (API key 67): gives a broker a block of producer ids (KIP-730).  Version 0.
Task<wire::AllocateProducerIdsResponse> handle(RequestContext& ctx, const wire::AllocateProducerIdsRequest& request) {
  return decide_for_node(ctx, request);
}

Api api() { return make_api<handle>(Listeners::controller); }

}  // namespace muir::server::allocate_producer_ids_handler
