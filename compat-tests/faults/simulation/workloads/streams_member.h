#pragma once

#include "compat-tests/faults/simulation/workloads/group_member.h"
#include "wire/schema/streams_group_heartbeat_request.h"

namespace muir::simulation {

using StreamsTopology = wire::StreamsGroupHeartbeatRequest::Topology;

// Returns a stream thread (KIP-1071).  The id of each subtopology must be the name of a topic that it reads, so that
// an active task is also a partition.  `topology` outlives the member.
GroupMemberPtr new_streams_member(const MemberStart& start, const StreamsTopology& topology);

// Returns a first heartbeat with only the required fields.
wire::StreamsGroupHeartbeatRequest streams_join_request(std::string_view group_id, std::string_view member_id,
                                                        const StreamsTopology& topology);

}  // namespace muir::simulation
