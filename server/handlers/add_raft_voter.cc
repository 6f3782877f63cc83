#include <algorithm>

#include "server/handlers/steps/voter_requests.h"
#include "server/request/serve.h"
#include "wire/schema/add_raft_voter_request.h"
#include "wire/schema/add_raft_voter_response.h"

namespace muir::server::add_raft_voter_handler {

// AddRaftVoter (API key 80): makes a controller that follows the metadata log a voter (KIP-853).
// Versions 0-1.  The leader of the quorum responds.
Task<wire::AddRaftVoterResponse> handle(RequestContext& ctx, const wire::AddRaftVoterRequest& request) {
  const Instant deadline = ctx.services().clock.now() + std::chrono::milliseconds(std::max(0, request.timeout_ms));
  const auto add = [&ctx, &request, deadline](MetadataQuorum& quorum) {
    const storage::Voter voter{{NodeId{request.voter_id}, request.voter_directory_id}, voter_endpoints(request), {}};
    return add_voter(quorum, voter_rules(ctx.services().config), voter, deadline, request.ack_when_committed);
  };
  return change_voters<wire::AddRaftVoterResponse>(ctx, request, add);
}

Api api() { return make_api<handle>(Listeners::all); }

}  // namespace muir::server::add_raft_voter_handler
