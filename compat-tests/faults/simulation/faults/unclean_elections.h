#pragma once

#include <functional>

#include "compat-tests/faults/simulation/faults/fault.h"

namespace muir::simulation {

using PartitionFilter = std::function<bool(const Uuid& topic_id, PartitionId, const server::PartitionRegistration&)>;

// Requests an unclean election in the partitions without a leader that `is_wanted` accepts, as an operator does.
// Returns false if there are none.
bool request_unclean_elections(Fault& fault, const PartitionFilter& is_wanted);

// Requests an election for each partition whose last leader has got a new disk, when all brokers run
// (docs/operate/elections.md).
void keep_electing_after_new_disks(Cluster& cluster, Random random);

}  // namespace muir::simulation
