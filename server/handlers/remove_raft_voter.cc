#include "server/handlers/steps/voter_requests.h"
#include "server/request/serve.h"
#include "wire/schema/remove_raft_voter_request.h"
#include "wire/schema/remove_raft_voter_response.h"

namespace muir::server::remove_raft_voter_handler {

// RemoveRaftVoter (API key 81): makes a voter of the metadata log an observer (KIP-853).
// Version 0.  The leader of the quorum responds.
Task<wire::RemoveRaftVoterResponse> handle(RequestContext& ctx, const wire::RemoveRaftVoterRequest& request) {
  const storage::ReplicaKey replica{NodeId{request.voter_id}, request.voter_directory_id};
  const auto remove = [&ctx, replica](MetadataQuorum& quorum) {
    return remove_voter(quorum, voter_rules(ctx.services().config), replica);
  };
  return change_voters<wire::RemoveRaftVoterResponse>(ctx, request, remove);
}

Api api() { return make_api<handle>(Listeners::all); }

}  // namespace muir::server::remove_raft_voter_handler
