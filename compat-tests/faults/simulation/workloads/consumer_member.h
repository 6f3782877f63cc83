#pragma once

#include <string_view>
#include <vector>

#include "compat-tests/faults/simulation/workloads/group_member.h"

namespace muir::simulation {

// Returns a consumer that uses ConsumerGroupHeartbeat (KIP-848).  It subscribes by names or by a regular expression,
// and during the faults sometimes only to the first topic.
GroupMemberPtr new_consumer_member(const MemberStart& start, std::vector<std::string_view> topics);

// Sends a heartbeat with a random mistake, and checks its error.
void send_invalid_consumer_heartbeat(GroupClient& client, Random& random);

}  // namespace muir::simulation
