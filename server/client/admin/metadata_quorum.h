#pragma once

#include "server/client/connection/cluster_connection.h"
#include "wire/schema/describe_quorum_response.h"

namespace muir::server::operations {

struct QuorumState : Received<wire::DescribeQuorumResponse::PartitionData> {
  std::vector<wire::DescribeQuorumResponse::Node> nodes;  // The listeners of the voters.
};

// Returns what the active controller knows about the voters and observers of the metadata log.
OperationResult<QuorumState> read_quorum(ClusterConnection& cluster, std::string_view address = kAnyBroker);

}  // namespace muir::server::operations
