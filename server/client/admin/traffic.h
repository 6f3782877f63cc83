#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "server/client/connection/cluster_layout.h"

namespace muir::server::operations {

// Both functions read what the brokers have recorded (ADR 128).  RATES is "bytes_in", "bytes_out" and "messages_in",
// per second and summed over the brokers.  A warning names each broker that is left out.

// {"interval_ms", "broker_count", "warnings",
//  "points": [{"time", RATES, "produce_p50_us", "produce_p99_us", "fetch_p50_us", "fetch_p99_us"}]}
// Has the points of the last hour that are later than `after_ms`.  A latency is the highest of any broker, or null.
JsonResult read_cluster_traffic(ClusterConnection& cluster, std::int64_t after_ms);

// {"topics": [{"name", RATES}], "warnings"}
// Has the last interval of one topic, or of all whose configuration the client may describe.
JsonResult list_topic_rates(ClusterConnection& cluster, const std::optional<std::string>& topic);

}  // namespace muir::server::operations
