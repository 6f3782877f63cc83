#pragma once

#include "server/client/connection/cluster_connection.h"
#include "server/client/status/judgement.h"
#include "wire/schema/describe_quorum_response.h"

namespace muir::server::operations {

struct QuorumState : Received<wire::DescribeQuorumResponse::PartitionData> {
  std::vector<wire::DescribeQuorumResponse::Node> nodes;  // The listeners of the voters.
};

// Returns what the active controller knows about the voters and observers of the metadata log.
OperationResult<QuorumState> read_quorum(ClusterConnection& cluster, std::string_view address = kAnyBroker);

// Returns whether this error of read_quorum() says that there is no active controller.
bool means_no_controller(const OperationError& error);

// For a voter or an observer.
Judgement judge_quorum_member(const QuorumState& quorum, const wire::DescribeQuorumResponse::ReplicaState& member);

}  // namespace muir::server::operations
