#pragma once

#include "compat-tests/faults/simulation/faults/schedule.h"
#include "compat-tests/faults/simulation/runner/checked_cluster.h"

namespace muir::simulation {

// Runs a seed in which the topics of an application are deleted and return (docs/internals/simulation.md).  Without
// scheduled faults, it aims its own at the steps.
void run_undelete_seed(CheckedCluster& cluster, const Schedule& faults, const Random& random);

}  // namespace muir::simulation
