#pragma once

#include <cstddef>

#include "server/client/connection/cluster_layout.h"

namespace muir::server::operations {

// {"transactions": [{"transactional_id", "state", "coordinator_id", "producer_id", "producer_epoch", "timeout_ms",
//                    "status", "open_ms", "topics": [{"topic", "partitions": [INDEX]}]}], "count", "warnings"}
// Describes at most `limit` transactional ids of each coordinator, and prefers open transactions.  "count" includes the
// others.  "open_ms" is null unless a transaction is open.
JsonResult list_transactions(ClusterConnection& cluster, std::size_t limit, bool only_open = false);

}  // namespace muir::server::operations
