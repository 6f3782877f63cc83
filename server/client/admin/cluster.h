#pragma once

#include "server/client/admin/metadata_quorum.h"

namespace muir::server::operations {

// {"cluster_id",
//  "brokers": [{"id", "host", "port", "rack", "is_fenced"}],
//  "quorum": {"leader_id", "leader_epoch", "high_watermark", "voters": [REPLICA], "observers": [REPLICA]} or null,
//  "features": [{"name", "level", "supported_min", "supported_max"}],
//  "warnings"}
// REPLICA is {"id", "directory_id", "log_end_offset", "lag", "status"}.  The supported levels are those of one broker.
JsonResult describe_cluster(ClusterConnection& cluster);
JsonResult describe_cluster(ClusterConnection& cluster, const OperationResult<QuorumState>& quorum);

// {"log_dirs": [{"broker_id", "path", "status", "error", "is_cordoned", "total_bytes", "usable_bytes", "size_bytes",
//                "replica_count", "replicas": [{"topic", "partition", "size_bytes", "offset_lag", "is_future"}]}],
//  "unknown_brokers": [{"broker_id", "status"}], "warnings"}
// "error" is null or the name of an error.  The total and usable bytes are those of the file system.  Fails only if no
// broker responds.
JsonResult describe_log_dirs(ClusterConnection& cluster);

}  // namespace muir::server::operations
