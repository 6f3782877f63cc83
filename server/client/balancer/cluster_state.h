#pragma once

#include <map>
#include <set>
#include <vector>

#include "server/client/balancer/planner.h"
#include "server/client/connection/cluster_layout.h"

namespace muir::server::balancer {

using operations::ClusterConnection;
using operations::OperationResult;

struct Reassignment {
  std::vector<BrokerId> target;
  std::vector<BrokerId> adding;
};
using Reassignments = std::map<PartitionKey, Reassignment>;

// Returns the running reassignments, as the active controller knows them.
OperationResult<Reassignments> read_reassignments(ClusterConnection& cluster);

// A snapshot of a cluster, from which the balancer makes a plan.
struct ClusterState {
  operations::ClusterLayout layout;
  Reassignments reassignments;
  ClusterLoad load;
  std::set<BrokerId> missing_brokers;  // They have replicas, and are fenced or not running.
};

// A disk has room until `disk_percent_max` of it is used.  Fails if a running broker does not report its log
// directories, because the sizes of its partitions would count as 0.
OperationResult<ClusterState> read_cluster_state(ClusterConnection& cluster, std::int32_t disk_percent_max);

}  // namespace muir::server::balancer
