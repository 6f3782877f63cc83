#pragma once

#include "compat-tests/faults/simulation/faults/schedule.h"
#include "compat-tests/faults/simulation/runner/checked_cluster.h"

namespace muir::simulation {

// Runs a seed in which no file is damaged, and checks that the defences against damage do nothing.
void run_undamaged_seed(CheckedCluster& cluster, const Schedule& faults, const Random& random);

}  // namespace muir::simulation
