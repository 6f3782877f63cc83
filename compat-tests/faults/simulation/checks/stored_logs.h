#pragma once

#include "compat-tests/faults/simulation/checks/invariants.h"

namespace muir::simulation {

// Reads the disks of a stopped cluster.  Checks that each replica has the committed records, and the same as the
// others.
void compare_stored_logs(Cluster& cluster, const CommittedEnds& committed);

}  // namespace muir::simulation
