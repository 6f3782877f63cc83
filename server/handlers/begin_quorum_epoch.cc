#include "server/handlers/steps/cluster_requests.h"
#include "server/request/serve.h"

namespace muir::server::begin_quorum_epoch_handler {

// BeginQuorumEpoch (API key 53): announces the leader of a new epoch of the metadata log (KIP-595).
// Versions 0-1; endpoints and directories since 1 (KIP-853).
Task<wire::BeginQuorumEpochResponse> handle(RequestContext& ctx, const wire::BeginQuorumEpochRequest& request) {
  return serve_replica<storage::BeginQuorumEpochResponse, wire::BeginQuorumEpochResponse>(ctx, request);
}

Api api() { return make_api<handle>(Listeners::controller); }

}  // namespace muir::server::begin_quorum_epoch_handler
