#pragma once

#include <string_view>

#include "compat-tests/faults/simulation/faults/schedule.h"

namespace muir::simulation {

// No operation moves the leaders of this topic, because Kafka too may then lose records with acks=1.
inline constexpr const char* kAcksOneTopic = "metrics";
// Only the topics with this prefix get other replicas.
inline constexpr std::string_view kTablePrefix = "table-";

// Returns faults and operations that change no file behind a broker's back.  They add their outages to the cluster.
Schedule draw_harmless_faults(Random random);

// Removes the throttles that the moves have left.  Needs a cluster without faults.
void remove_throttles(Cluster& cluster, Random random);

}  // namespace muir::simulation
