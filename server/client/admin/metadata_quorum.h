#pragma once

#include "server/client/connection/cluster_connection.h"
#include "wire/schema/describe_quorum_response.h"

namespace muir::server::operations {

using QuorumState = Received<wire::DescribeQuorumResponse::PartitionData>;

// Returns what the active controller knows about the voters and observers of the metadata log.
OperationResult<QuorumState> read_quorum(ClusterConnection& cluster);

}  // namespace muir::server::operations
