#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "server/client/connection/cluster_layout.h"

namespace muir::server::operations {

using PartitionChoice = std::map<std::string, std::set<std::int32_t>>;  // By topic.  No partitions means all.

// Returns the chosen partitions in order.  Fails if one of them does not exist.
OperationResult<std::vector<PartitionKey>> select_partitions(const PartitionChoice& chosen,
                                                             const ClusterLayout& layout);

}  // namespace muir::server::operations
