#pragma once

#include <cstdint>

#include "compat-tests/faults/simulation/clients/cluster_client.h"

namespace muir::simulation {

// All machines mount the same disk under this name.
inline constexpr const char* kStoreDisk = "store";

// The only topic whose committed records may be lost: it has two replicas and unclean elections.
inline constexpr const char* kUncleanTopic = "unclean";

// Returns true for the seeds from 1,000,000 to 1,999,999, and for a quarter of those from 3,000,000.
bool is_tiered(std::uint64_t seed);

// Returns the settings of the nodes of a tiered cluster.
Settings draw_tiered_node_settings(Random random);
// Returns the settings of a tiered topic with tiny segments, which leave the disks soon.
Settings draw_tiered_topic_settings(Random random);

}  // namespace muir::simulation
