#pragma once

#include <string>

#include "server/client/connection/cluster_connection.h"

namespace muir::server::doctor {

// Applies the rules to a cluster, its brokers and its topics, and to the settings in `client_file`.  Changes nothing.
// `cluster` may be null, and `client_file` empty.
// {"is_healthy", "findings": [{"rule", "severity", "kind", "subjects": [NAME], "evidence", "reason", "cure"}],
//  "warnings"}
// If there are tiered topics, "tiered_topics" has the result of list_tiered_usage().
// It is healthy if no finding is more severe than advice.
operations::JsonResult examine(operations::ClusterConnection* cluster, const std::string& client_file);

}  // namespace muir::server::doctor
