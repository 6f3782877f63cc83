#include "server/handlers/steps/cluster_requests.h"
#include "server/request/serve.h"

namespace muir::server::assign_replicas_to_dirs_handler {

// AssignReplicasToDirs (API key 73): tells in which log directories a broker has its replicas (KIP-858).  Version 0.
Task<wire::AssignReplicasToDirsResponse> handle(RequestContext& ctx, const wire::AssignReplicasToDirsRequest& request) {
  return decide_for_node(ctx, request);
}

Api api() { return make_api<handle>(Listeners::controller); }

}  // namespace muir::server::assign_replicas_to_dirs_handler
