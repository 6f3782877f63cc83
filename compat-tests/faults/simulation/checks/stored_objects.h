#pragma once

#include "compat-tests/faults/simulation/cluster/cluster.h"

namespace muir::simulation {

// Deletes about half of the topics that have objects, in a whole cluster.  It is a violation if the store then keeps a
// file of a topic that does not exist.
void check_deletion_of_objects(Cluster& cluster, Random random);

}  // namespace muir::simulation
