#include "server/handlers/steps/cluster_requests.h"
#include "server/request/serve.h"

namespace muir::server::end_quorum_epoch_handler {

// EndQuorumEpoch (API key 54): announces that the leader of the metadata log resigns (KIP-595).
// Versions 0-1; endpoints and directories since 1 (KIP-853).
Task<wire::EndQuorumEpochResponse> handle(RequestContext& ctx, const wire::EndQuorumEpochRequest& request) {
  return serve_replica<storage::EndQuorumEpochResponse, wire::EndQuorumEpochResponse>(ctx, request);
}

Api api() { return make_api<handle>(Listeners::controller); }

}  // namespace muir::server::end_quorum_epoch_handler
