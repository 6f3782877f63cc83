#pragma once

#include "server/client/connection/cluster_connection.h"

// A list from a broker silently lacks what the principal may not describe.  These fail if that can be anything, or if
// the principal may not read the ACLs that would tell.
namespace muir::server::operations {

OperationResult<> check_sees_all_topics(ClusterConnection& cluster);
OperationResult<> check_sees_all_transactions(ClusterConnection& cluster);

}  // namespace muir::server::operations
