#include "server/handlers/steps/cluster_requests.h"
#include "server/handlers/steps/voter_requests.h"
#include "server/request/serve.h"
#include "wire/schema/remove_raft_voter_request.h"
#include "wire/schema/remove_raft_voter_response.h"

namespace muir::server::remove_raft_voter_handler {
namespace {

using Request = wire::RemoveRaftVoterRequest;
using Response = wire::RemoveRaftVoterResponse;

// As the leader of the quorum.
Task<Response> change(RequestContext& ctx, const Request& request) {
  const storage::ReplicaKey replica{NodeId{request.voter_id}, request.voter_directory_id};
  const auto remove = [&](MetadataQuorum& quorum) {
    return remove_voter(quorum, voter_rules(ctx.services().config), replica);
  };
  co_return co_await change_voters<Response>(ctx, request, remove);
}

}  // namespace

// RemoveRaftVoter (API key 81): makes a voter of the metadata log an observer (KIP-853).
// Version 0.  The leader of the quorum responds.
Task<Response> handle(RequestContext& ctx, const Request& request) {
  if (!ctx.may_access_cluster()) return refuse_voter_change<Response>();
  return ask_quorum_leader<Response>(ctx, request, [&ctx, &request] { return change(ctx, request); });
}

Api api() { return make_api<handle>(Listeners::all); }

}  // namespace muir::server::remove_raft_voter_handler
