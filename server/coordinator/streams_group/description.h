#pragma once

#include "server/coordinator/streams_group/group.h"
#include "server/coordinator/streams_group/reply.h"
#include "wire/schema/streams_group_describe_response.h"
#include "wire/schema/streams_group_heartbeat_response.h"

// Copies the state of a group into responses.
namespace muir::server::streams {

using DescribedGroup = wire::StreamsGroupDescribeResponse::DescribedGroup;

// Sets the state, the epochs, the topology and the members of `described`.
void describe_group(const Group& group, DescribedGroup& described, KeptTexts& keep);

// Returns the input partitions of a member that has an endpoint.  Interactive queries find their state by them.
wire::StreamsGroupHeartbeatResponse::EndpointToPartitions describe_endpoint(const Member& member,
                                                                            const ConfiguredTopology& configured,
                                                                            KeptTexts& keep);

}  // namespace muir::server::streams
