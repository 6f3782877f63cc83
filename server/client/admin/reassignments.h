#pragma once

#include "server/client/connection/cluster_layout.h"

namespace muir::server::operations {

// {"reassignments": [{"topic", "partition", "replicas": [ID], "adding": [ID], "removing": [ID], "size_bytes",
//                     "copied_bytes"}], "warnings"}
// The size is that of the leader's log, and "copied_bytes" that of the smallest new replica.
JsonResult list_reassignments(ClusterConnection& cluster);

}  // namespace muir::server::operations
