#include "server/client/admin/metadata_quorum.h"

#include <algorithm>

#include "wire/schema/describe_quorum_request.h"

namespace muir::server::operations {

OperationResult<QuorumState> read_quorum(ClusterConnection& cluster, std::string_view address) {
  using wire::ErrorCode;
  constexpr std::string_view kSubject = "the metadata quorum";
  wire::DescribeQuorumRequest request;
  request.topics.push_back({.topic_name = "__cluster_metadata", .partitions = {{}}});
  const auto response = cluster.call<wire::DescribeQuorumResponse>(address, request);
  if (!response) return response.error();
  if (response->error_code != ErrorCode::NONE) return refused(response->error_code, kSubject, response->error_message);
  if (response->topics.empty() || response->topics[0].partitions.empty())
    return refused(ErrorCode::UNKNOWN_SERVER_ERROR, kSubject);
  const auto& quorum = response->topics[0].partitions[0];
  if (quorum.error_code != ErrorCode::NONE) return refused(quorum.error_code, kSubject, quorum.error_message);
  return QuorumState{{quorum, response->frame}, response->nodes};
}

bool means_no_controller(const OperationError& error) {
  using enum wire::ErrorCode;
  return error.cause == OperationError::Cause::unreachable || error.code == REQUEST_TIMED_OUT ||
         error.code == NOT_CONTROLLER || error.code == NOT_LEADER_OR_FOLLOWER;
}

// All times are by the clock of the leader, which gives the present time for itself.
Judgement judge_quorum_member(const QuorumState& quorum, const wire::DescribeQuorumResponse::ReplicaState& member) {
  constexpr std::int64_t kSilenceMsMax = 5000;  // A node that runs fetches twice a second, also from an idle log.
  if (member.replica_id == quorum.leader_id) return {"leading"};
  std::int64_t now_ms = -1;
  for (const auto& voter : quorum.current_voters) now_ms = std::max(now_ms, voter.last_fetch_timestamp);
  if (now_ms - std::max<std::int64_t>(member.last_fetch_timestamp, 0) <= kSilenceMsMax) return {"following"};
  return {"silent", Judgement::Level::warning, "It does not fetch from the active controller."};
}

}  // namespace muir::server::operations
