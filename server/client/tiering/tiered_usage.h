#pragma once

#include <string>
#include <vector>

#include "server/client/connection/cluster_connection.h"
#include "server/client/connection/operation_result.h"

namespace muir::server::operations {

// Returns the result of describe_topic().  For a tiered topic it adds
// "tiered": {"local_bytes", "remote_bytes", "upload_lag_bytes", "upload_lag_segments"}
// The lag is what only the leaders' disks have, with the active segments.  Its segments are the multiples of
// segment.bytes in each partition's lag, because no API lists local segments.
JsonResult describe_topic_with_tiers(ClusterConnection& cluster, const std::string& name);

// Returns that object for each of these tiered topics, with "name" and the "largest_lag_segments" of its partitions.
// Reads __remote_log_metadata once.
boost::json::value list_tiered_usage(ClusterConnection& cluster, const std::vector<std::string>& names,
                                     std::vector<OperationError>& errors);

}  // namespace muir::server::operations
