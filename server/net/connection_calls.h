#pragma once

#include <memory>
#include <vector>

#include "server/request/api_table.h"

// The private calls that list and close the connections of a broker or a proxy (server/config/connection_resource.h).
namespace muir::server {

class ShardConnections;
using AllConnections = std::vector<std::unique_ptr<ShardConnections>>;  // By the id of their shard.

// Returns whether this process has to serve the request as such a call.  A proxy forwards it if it does not know the
// principal, because only the upstream cluster can authorize it then.
bool is_connection_call(RequestContext& ctx, ByteView body);

// Listing needs DESCRIBE_CONFIGS on the cluster, and closing needs ALTER.  A tenant's client reaches only the
// connections of its tenant.  The connection of the request is never closed.
PendingResponse serve_connection_call(RequestContext& ctx, ByteView body, const AllConnections& connections);

}  // namespace muir::server
