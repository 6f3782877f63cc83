#pragma once

#include "compat-tests/faults/simulation/checks/availability.h"
#include "compat-tests/faults/simulation/checks/invariants.h"

namespace muir::simulation {

// A cluster with the checks that need no workload.  A seed with a link has two.
class CheckedCluster : public Cluster {
 public:
  explicit CheckedCluster(const Random& random) : Cluster(Layout::draw(random.branch("layout"))), random_(random) {}

  void start_checked();
  // Starts the clients that check time bounds, as threads of the calling process.
  void start_probes();
  // After free faults: has all damage repaired, and sometimes checks the time bounds during a cut.
  void check_repairs();
  // Stops the healed cluster, and compares the files of its replicas.
  void finish();

 private:
  const Random random_;
  Invariants invariants_{*this};
  AvailabilityProbe probe_{*this};
};

}  // namespace muir::simulation
