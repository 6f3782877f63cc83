#pragma once

#include "server/request/request_context.h"
#include "wire/base/task.h"
#include "wire/schema/fetch_request.h"
#include "wire/schema/fetch_response.h"

namespace muir::server {

// Serves the Fetch of a replica that follows the metadata log, on the listener of a controller (KIP-595).
Task<wire::FetchResponse> fetch_metadata(RequestContext& ctx, const wire::FetchRequest& request);

}  // namespace muir::server
