#pragma once

#include "server/client/connection/cluster_connection.h"

namespace muir::server::operations {

// {"cluster_id",
//  "brokers": [{"id", "host", "port", "rack", "is_fenced"}],
//  "quorum": {"leader_id", "leader_epoch", "high_watermark", "voters": [REPLICA], "observers": [REPLICA]} or null,
//  "features": [{"name", "level", "supported_min", "supported_max"}],
//  "warnings"}
// REPLICA is {"id", "directory_id", "log_end_offset", "lag"}.  The supported levels are those of one broker.
JsonResult describe_cluster(ClusterConnection& cluster);

// {"log_dirs": [{"broker_id", "path", "error", "is_cordoned", "total_bytes", "usable_bytes", "size_bytes",
//                "replicas": [{"topic", "partition", "size_bytes", "offset_lag", "is_future"}]}],
//  "warnings"}
// "error" is null or the name of an error.  The total and usable bytes are those of the file system.  Fails only if no
// broker responds.
JsonResult describe_log_dirs(ClusterConnection& cluster);

// {"is_healthy", "state", "is_partial", "broker_count", "topic_count", "partition_count",
//  "missing_brokers": [ID], "has_active_controller", "missing_controllers": [ID],
//  "offline_partitions": [PARTITION], "under_replicated_partitions": [PARTITION],
//  "tenant_problems": [{"tenant", "problem"}], "troubles": [see broker_troubles.h], "warnings"}
// PARTITION is {"topic", "partition", "leader", "replicas": [ID], "isr": [ID]}.  A missing broker has replicas and is
// not running, or it does not respond (liveness.h).  The state is "degraded" if one of the six lists has an entry, or
// there is no active controller.  Otherwise it is "healthy", or "unknown" if the result is partial: topics may be
// hidden, or a broker has not responded.
JsonResult check_cluster_health(ClusterConnection& cluster);

}  // namespace muir::server::operations
