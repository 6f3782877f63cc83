#include "server/handlers/steps/cluster_requests.h"
#include "server/request/serve.h"

namespace muir::server::vote_handler {

// Vote (API key 52): asks this replica of the metadata log for its vote (KIP-595).
// Versions 0-2; directories since 1 (KIP-853), pre-votes since 2 (KIP-996).
Task<wire::VoteResponse> handle(RequestContext& ctx, const wire::VoteRequest& request) {
  return serve_replica<storage::VoteResponse, wire::VoteResponse>(ctx, request);
}

Api api() { return make_api<handle>(Listeners::controller); }

}  // namespace muir::server::vote_handler
