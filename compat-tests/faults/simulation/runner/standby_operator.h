#pragma once

#include "compat-tests/faults/simulation/faults/schedule.h"
#include "compat-tests/faults/simulation/runner/checked_cluster.h"

namespace muir::simulation {

// Runs a seed in which two applications move in waves, or are the tenants of a cluster with a standby
// (docs/internals/simulation.md).  The schedules are the faults of `first` and of the other cluster.
void run_standby_seed(CheckedCluster& first, const Schedule& first_faults, const Schedule& second_faults,
                      const Random& random);

}  // namespace muir::simulation
