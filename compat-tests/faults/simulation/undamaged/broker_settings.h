#pragma once

#include <optional>
#include <string>

#include "compat-tests/faults/simulation/clients/cluster_client.h"
#include "server/metadata/image/config_resource.h"

namespace muir::simulation {

inline constexpr std::int64_t kDayMs = 86'400'000;

// Returns -1, or a time between the ages that the records have.
std::int64_t draw_retention_ms(Random& random);
const char* draw_cleanup_policy(Random& random);
// Returns the retention and the policy of a broker's file, under any of their keys.
Settings draw_cleanup_of_file(Random& random);

// Sends one IncrementalAlterConfigs, and returns whether it has succeeded.  An empty value deletes its key.
bool alter_settings(Connection& broker, const server::ConfigResource& resource, const Settings& changes);

}  // namespace muir::simulation
