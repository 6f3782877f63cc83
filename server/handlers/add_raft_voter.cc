#include <algorithm>

#include "server/handlers/steps/cluster_requests.h"
#include "server/handlers/steps/voter_requests.h"
#include "server/request/serve.h"
#include "wire/schema/add_raft_voter_request.h"
#include "wire/schema/add_raft_voter_response.h"

namespace muir::server::add_raft_voter_handler {
namespace {

using Request = wire::AddRaftVoterRequest;
using Response = wire::AddRaftVoterResponse;

// As the leader of the quorum.
Task<Response> change(RequestContext& ctx, const Request& request) {
  const Instant deadline = ctx.services().clock.now() + std::chrono::milliseconds(std::max(0, request.timeout_ms));
  const storage::Voter voter{{NodeId{request.voter_id}, request.voter_directory_id}, voter_endpoints(request), {}};
  const auto add = [&](MetadataQuorum& quorum) {
    return add_voter(quorum, voter_rules(ctx.services().config), voter, deadline, request.ack_when_committed);
  };
  co_return co_await change_voters<Response>(ctx, request, add);
}

}  // namespace

// AddRaftVoter (API key 80): makes a controller that follows the metadata log a voter (KIP-853).
// Versions 0-1.  The leader of the quorum responds.
Task<Response> handle(RequestContext& ctx, const Request& request) {
  if (!ctx.may_access_cluster()) return refuse_voter_change<Response>();
  return ask_quorum_leader<Response>(ctx, request, [&ctx, &request] { return change(ctx, request); });
}

Api api() { return make_api<handle>(Listeners::all); }

}  // namespace muir::server::add_raft_voter_handler
