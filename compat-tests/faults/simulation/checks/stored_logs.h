#pragma once

#include "compat-tests/faults/simulation/checks/invariants.h"

namespace muir::simulation {

// Reads the disks of a stopped cluster.  Checks that each replica has the committed records, and the same as the
// others.
void compare_stored_logs(Cluster& cluster, const CommittedEnds& committed);

// Reads each replica until it has repaired all damage, as `muir cluster verify` does.  Needs a healthy cluster.
void read_all_replicas(Cluster& cluster, Random random);

}  // namespace muir::simulation
