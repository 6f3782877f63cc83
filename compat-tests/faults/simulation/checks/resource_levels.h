#pragma once

#include <cstdint>

#include "compat-tests/faults/simulation/cluster/cluster.h"

namespace muir::simulation {

// The resources that all nodes of a cluster hold together.
struct ResourceLevels {
  static ResourceLevels of(Cluster& cluster);

  std::int64_t heap_bytes = 0;
  std::int64_t tasks = 0;
  std::int64_t timers = 0;
  std::int64_t sockets = 0;
};

// Lets a cluster without clients idle until its connections and sessions have expired.  Then checks that it holds
// little more than after a rolling restart, when new processes have the same state.
void check_resource_levels(Cluster& cluster);

}  // namespace muir::simulation
