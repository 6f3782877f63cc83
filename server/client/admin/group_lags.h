#pragma once

#include <optional>
#include <string>

#include "server/client/connection/cluster_layout.h"

namespace muir::server::operations {

// Returns the result of list_groups(), where each group also has "member_count", "lag", "lag_seconds", "is_partial",
// "status" and "topics": [NAME].  The topics are those with an offset or an assignment.  With a `topic`, it has only
// the groups of that topic, and their lag in it.
JsonResult list_group_lags(ClusterConnection& cluster, const std::optional<std::string>& topic);

}  // namespace muir::server::operations
