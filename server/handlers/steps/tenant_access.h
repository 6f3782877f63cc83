#pragma once

#include <string>

#include "server/errors/api_error.h"
#include "server/request/request_context.h"
#include "wire/base/task.h"

namespace muir::server {

// Serves the operator's request about the users or ACLs of a tenant: the content of the field kTenantRequestTag.
// Returns the body of the response.  The client needs the permission that the same request needs for the whole cluster.
// The tenant's own ACLs and rate limits do not apply, and it may be suspended.
Task<BasicResult<OwnedBytes, ApiError>> serve_tenant_access(RequestContext& ctx, std::string tenant, ByteView request);

}  // namespace muir::server
