#include "server/handlers/steps/cluster_requests.h"
#include "server/handlers/steps/voter_requests.h"
#include "server/kraft/channel/node_services.h"
#include "server/kraft/quorum/active_controller.h"
#include "server/request/serve.h"
#include "wire/schema/update_raft_voter_request.h"
#include "wire/schema/update_raft_voter_response.h"

namespace muir::server::update_raft_voter_handler {
namespace {

// On the controller's shard.
Task<VoterChange> change(MetadataQuorum& quorum, const VoterRules& rules, const storage::Voter& voter, Epoch epoch) {
  co_return update_voter(quorum, rules, voter, epoch);
}

}  // namespace

// UpdateRaftVoter (API key 82): changes the endpoints of a voter of the metadata log (KIP-853).  Version 0.
Task<wire::UpdateRaftVoterResponse> handle(RequestContext& ctx, const wire::UpdateRaftVoterRequest& request) {
  wire::UpdateRaftVoterResponse response;
  response.error_code = refusal_of_replica(ctx, request);
  if (response.error_code != wire::ErrorCode::NONE) co_return response;
  const storage::Voter voter{
      {NodeId{request.voter_id}, request.voter_directory_id},
      voter_endpoints(request),
      {request.k_raft_version_feature.min_supported_version, request.k_raft_version_feature.max_supported_version}};
  MetadataQuorum& quorum = ctx.services().get<NodeServices>().quorum;
  const VoterRules rules = voter_rules(ctx.services().config);
  const auto update = [&] { return change(quorum, rules, voter, Epoch{request.current_leader_epoch}); };
  const auto changed = co_await call(ctx.services().get<NodeServices>().controller_shard, update);
  response.error_code = changed.error;
  const ActiveController::Leader leader = ctx.services().get<NodeServices>().active_controller.get();
  response.current_leader.leader_id = leader.id.value;
  response.current_leader.leader_epoch = leader.epoch.value;
  response.current_leader.host = ctx.keep(leader.host);
  response.current_leader.port = leader.port;
  co_return response;
}

Api api() { return make_api<handle>(Listeners::controller); }

}  // namespace muir::server::update_raft_voter_handler
