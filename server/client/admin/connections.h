#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "server/client/connection/cluster_connection.h"
#include "server/config/connection_resource.h"

// Operations on the open connections of all brokers of a Muir cluster, or of the proxy that `cluster` is connected to.
namespace muir::server::operations {

// An empty text selects all.  A user without a tenant is one of the cluster that the caller sees.
struct ConnectionFilter {
  std::string tenant;
  std::string user;
};

// Returns {"connections": [...], "total": N, "warnings": [...]}, with `limit` connections at most.  A broker that does
// not respond gives a warning.
JsonResult list_connections(ClusterConnection& cluster, const ConnectionFilter& filter, std::int32_t limit);

// The same for the recent clients that Kafka 4 would reject, in "clients".
JsonResult list_old_clients(ClusterConnection& cluster, const ConnectionFilter& filter, std::int32_t limit);
// The same for the broker at `address`, which is one of Muir.
JsonResult list_old_clients_of(ClusterConnection& cluster, std::string_view address, std::int32_t limit);

// Returns {"closed": N}.  If a broker does not respond, it closes the connections of the others and then fails.
JsonResult close_connections(ClusterConnection& cluster, const ConnectionFilter& filter);

}  // namespace muir::server::operations
