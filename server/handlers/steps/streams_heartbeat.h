#pragma once

#include "server/request/request_context.h"
#include "wire/base/task.h"
#include "wire/schema/create_topics_request.h"
#include "wire/schema/create_topics_response.h"
#include "wire/schema/streams_group_heartbeat_request.h"
#include "wire/schema/streams_group_heartbeat_response.h"

namespace muir::server {

using CreateTopicsHandler = Task<wire::CreateTopicsResponse> (*)(RequestContext&, const wire::CreateTopicsRequest&);

namespace streams_group_heartbeat_handler {

// Handles StreamsGroupHeartbeat, and creates missing internal topics by `create_topics`.  Tenants pass their own
// handler, which applies their limits.  Defined in server/handlers/streams_group_heartbeat.cc.
Task<wire::StreamsGroupHeartbeatResponse> serve_streams_heartbeat(RequestContext& ctx,
                                                                  const wire::StreamsGroupHeartbeatRequest& request,
                                                                  CreateTopicsHandler create_topics);

}  // namespace streams_group_heartbeat_handler
}  // namespace muir::server
