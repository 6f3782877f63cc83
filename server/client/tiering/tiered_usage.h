#pragma once

#include <string>
#include <vector>

#include "server/client/connection/cluster_layout.h"
#include "server/client/connection/operation_result.h"

namespace muir::server::operations {

// Returns the age of the oldest record that the store lacks, from the offsets for kLatestTieredTimestamp.  -1 if it is
// unknown for one of the partitions.
std::int64_t upload_lag_seconds(const PartitionOffsets& uploads, std::size_t partition_count);

// Returns the result of describe_topic().  For a tiered topic it adds
// "tiered": {"local_bytes", "remote_bytes", "upload_lag_bytes", "upload_lag_segments", "upload_lag_seconds"}
// The lag is what only the leaders' disks have, with the active segments.  Its segments are the multiples of
// segment.bytes in each partition's lag, because no API lists local segments.
JsonResult describe_topic_with_tiers(ClusterConnection& cluster, const std::string& name);

// Returns that object for each of these tiered topics, with "name" and the "largest_lag_segments" of its partitions.
// Reads __remote_log_metadata once.
boost::json::value list_tiered_usage(ClusterConnection& cluster, const std::vector<std::string>& names,
                                     std::vector<OperationError>& errors);

}  // namespace muir::server::operations
