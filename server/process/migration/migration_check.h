#pragma once

#include <boost/json/object.hpp>

#include "server/client/connection/cluster_connection.h"
#include "server/process/start/configuration_file.h"

namespace muir::server::migration {

// Predicts whether `muir broker` starts with `source`, as this user and in this environment, once the node that uses
// the directories has stopped.  Changes no file, takes no lock and binds no port.  `cluster` may be null.  Turns off
// the log of this process.  Blocking.
//
// {"would_start", "is_running", "is_safe_to_stop", "node_id", "cluster_id",
//  "findings": [{"level", "subject", "found", "remedy", "remove": [KEY], "set": {KEY: VALUE}}]}
// Unknown values are null.  The findings are in the order of Finding::Level.
boost::json::object check_migration(const ConfigurationSource& source, operations::ClusterConnection* cluster);

}  // namespace muir::server::migration
