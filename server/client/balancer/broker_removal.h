#pragma once

#include "server/client/balancer/cluster_state.h"

namespace muir::server::balancer {

// Returns the moves that take all replicas off a broker, which may be stopped.  Fails if that would give up a replica:
// a partition has no leader to copy from, or no other broker can take it.  Pure.
OperationResult<Plan> plan_removal(const ClusterLoad& load, BrokerId leaving);

// Fails if there is no such broker, or if the cluster needs its process: as the last broker, or as a voter.
OperationResult<> check_removal(ClusterConnection& cluster, const ClusterState& state, BrokerId id);

// Unregisters a broker.  Fails if it still has replicas.
OperationResult<> unregister_empty_broker(ClusterConnection& cluster, BrokerId id);

}  // namespace muir::server::balancer
