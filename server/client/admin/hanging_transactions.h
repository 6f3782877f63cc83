#pragma once

#include <string>

#include "server/client/connection/cluster_layout.h"

namespace muir::server::operations {

// Aborts the transactions that are open in a topic, and that no coordinator knows (KIP-664).  Fails without a change
// unless all coordinators have listed all their transactions.
// {"name", "transactions": [{"partition", "producer_id", "first_offset"}], "is_dry_run"}
JsonResult abort_hanging_transactions(ClusterConnection& cluster, const std::string& topic, bool is_dry_run);

}  // namespace muir::server::operations
