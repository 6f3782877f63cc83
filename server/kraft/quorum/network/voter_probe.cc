#include "server/kraft/quorum/network/voter_probe.h"

#include <memory>
#include <utility>

#include "server/kraft/quorum/network/quorum_messages.h"
#include "server/metadata/image/metadata_version.h"
#include "server/transport/node_client.h"
#include "wire/schema/api_versions_request.h"
#include "wire/schema/api_versions_response.h"

namespace muir::server {
namespace {

Task<ProbedVoter> probe(std::shared_ptr<NodeDialer> dialer, storage::Endpoint endpoint,
                        std::chrono::milliseconds timeout) {
  NodeClient client(*dialer, NodeAddress{std::move(endpoint.host), endpoint.port});
  wire::ApiVersionsRequest request;
  request.client_software_name = "muir";
  request.client_software_version = "1";
  const auto received = co_await client.call<wire::ApiVersionsResponse>(request, timeout);
  ProbedVoter probed;
  if (!received) {
    probed.failure = received.error().message;
  } else if (received->message.error_code != wire::ErrorCode::NONE) {
    probed.failure = wire::name(received->message.error_code);
  } else {
    for (const auto& feature : received->message.supported_features)
      if (feature.name == kKRaftVersionFeature) probed.kraft_versions = {feature.min_version, feature.max_version};
  }
  co_return probed;
}

}  // namespace

VoterProbe make_voter_probe(NodeDialer dialer, std::chrono::milliseconds timeout) {
  return [shared = std::make_shared<NodeDialer>(std::move(dialer)), timeout](storage::Endpoint endpoint) {
    return probe(shared, std::move(endpoint), timeout);
  };
}

// A voter checks the epoch first, and tells its own.
Task<bool> is_running_at(NodeDialer dialer, storage::Endpoint endpoint, storage::ReplicaKey voter,
                         std::string cluster_id, std::chrono::milliseconds timeout) {
  NodeClient client(dialer, NodeAddress{std::move(endpoint.host), endpoint.port});
  storage::VoteRequest pre_vote{voter, Epoch{0}, {Offset{0}, Epoch{0}}, voter, true};
  for (int attempt = 0; attempt < 3; ++attempt) {
    const wire::VoteRequest request = to_message(pre_vote, cluster_id);
    const auto received = co_await client.call<wire::VoteResponse>(request, timeout);
    if (!received) break;
    const storage::VoteResponse response = read_response(received->message);
    if (response.error != storage::QuorumError::fenced_leader_epoch)
      co_return response.error == storage::QuorumError::none;
    pre_vote.epoch = response.leader.epoch;
  }
  co_return false;
}

}  // namespace muir::server
