#pragma once

#include "server/request/api_table.h"

namespace muir::wire {
struct ApiVersionsResponse;
}

namespace muir::server {

// ApiVersions in a proxy.  Each client gets the versions of its own broker, before its login from KnownVersions.
// The response to a version that the proxy or the broker does not know has version 0, so that the client can retry
// (KIP-511).
Task<Result<PendingResponse>> begin_api_versions(RequestContext& ctx, ByteView body);

// Limits the response of a broker to the APIs and versions in `served`.  With `logs_in_clients` the versions of the
// SASL requests are the proxy's own.
void limit_versions(wire::ApiVersionsResponse& response, const ApiTable& served, bool logs_in_clients);

}  // namespace muir::server
