#pragma once

#include "compat-tests/faults/simulation/cluster/cluster.h"

namespace muir::simulation {

// Checks that no process of a broker reports /readyz before it has returned to the ISR of the probed topic.
[[noreturn]] void keep_checking_readiness(const Cluster& cluster, Node& broker);

}  // namespace muir::simulation
