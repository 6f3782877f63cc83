#pragma once

#include "server/metadata/calls/link_call.h"
#include "server/request/request_context.h"

namespace muir::server {

// Returns whether this is a call about a link.  A tenant's listener treats it as an unknown type of resource, and so
// does a controller that gets it in an Envelope.
bool is_about_a_link(RequestContext& ctx, const wire::IncrementalAlterConfigsRequest& request);

// Authorizes the call, and passes it to the controller on a controller's listener, or else to the broker's Links.
Task<wire::IncrementalAlterConfigsResponse> serve_link_request(RequestContext& ctx,
                                                               const wire::IncrementalAlterConfigsRequest& request);

// Returns whether a topic is certainly a copy whose switch has not begun.  Waits for the controller until a second
// after `began`, which is the same for all topics of a request.
Task<bool> stays_read_only(RequestContext& ctx, Uuid topic_id, Instant began);

}  // namespace muir::server
