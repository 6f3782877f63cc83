#pragma once

#include <string>

#include <boost/json/value.hpp>

#include "server/client/connection/cluster_connection.h"

namespace muir::server::doctor {

// Writes what a bug report needs to a new file, as JSON: the result of examine(), and descriptions of the cluster.  It
// has names and addresses, but no secrets or records.  A part that cannot be read has its error.
operations::OperationResult<> write_bundle(operations::ClusterConnection& cluster, const boost::json::value& findings,
                                           const std::string& path);

}  // namespace muir::server::doctor
