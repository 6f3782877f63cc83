#pragma once

#include <cstddef>

#include "server/coordinator/streams_group/reply.h"
#include "wire/schema/streams_group_heartbeat_request.h"

namespace muir::server::streams {

inline constexpr std::size_t kClientTagsMax = 1'000;

// Returns the refusal of a heartbeat that is invalid whatever the state of its group.  The checks have Kafka's order.
MaybeRefusal check_heartbeat(const wire::StreamsGroupHeartbeatRequest& request);

}  // namespace muir::server::streams
