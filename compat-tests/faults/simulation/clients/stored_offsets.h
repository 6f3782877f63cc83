#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "compat-tests/faults/simulation/clients/partition_requests.h"

namespace muir::simulation {

// Commits an offset for a group without members, once.  The caller checks the error.
wire::ErrorCode store_group_offset(ClusterClient& client, const std::string& group, const PartitionName& partition,
                                   std::int64_t offset);

// Returns the offset of a group, or -1 if it has none.  Returns nothing after an error, and while an open transaction
// has another offset.
std::optional<std::int64_t> fetch_stable_offset(ClusterClient& client, const std::string& group,
                                                const PartitionName& partition);

// Repeats fetch_stable_offset() until it succeeds.  Needs a healthy cluster.
std::int64_t await_stable_offset(ClusterClient& client, const std::string& group, const PartitionName& partition);

}  // namespace muir::simulation
