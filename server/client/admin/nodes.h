#pragma once

#include <cstdint>

#include "server/client/connection/cluster_connection.h"

namespace muir::server::operations {

// The numbers are those of the protocol.
enum class NodeKind : std::int8_t { broker = 1, controller = 2 };

// {"cluster_id", "nodes": [{"id", "host", "port", "rack", "is_fenced"}]}
// The bootstrap servers must be of the same kind (KIP-919).
JsonResult list_nodes(ClusterConnection& cluster, NodeKind kind);

// {"leader_id", "leader_epoch", "high_watermark", "voters": [REPLICA], "observers": [REPLICA]}
// REPLICA is {"id", "directory_id", "log_end_offset", "last_fetch_ms", "last_caught_up_ms", "endpoints": [TEXT],
// "status"}. Times are milliseconds since 1970.  If the bootstrap server is a controller, the request goes to the
// active one.
JsonResult describe_replication_of_metadata(ClusterConnection& cluster);

// {"brokers": [{"id", "host", "port", "rack", "error", "apis": [{"key", "name", "min", "max", "usable"}]}]}
// "apis" has what the broker lists, and with null versions the other APIs of Kafka's brokers.  "usable" is the highest
// version that this program knows too.  A broker that does not respond has an "error" and no APIs.
JsonResult list_api_versions(ClusterConnection& cluster);

}  // namespace muir::server::operations
