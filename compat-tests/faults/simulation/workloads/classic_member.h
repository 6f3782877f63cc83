#pragma once

#include <map>
#include <string>
#include <vector>

#include "compat-tests/faults/simulation/workloads/group_member.h"

namespace muir::simulation {

// One generation of a classic group.  It is durable only after a successful SyncGroup, so only those count.
struct ClassicGeneration {
  std::string leader;
  std::map<std::string, GroupAssignment> assignments;  // By instance id, or else by member id.
};

using ClassicGenerations = std::map<std::int32_t, ClassicGeneration>;

// Returns a consumer that uses JoinGroup and SyncGroup, and releases all partitions before it joins.
GroupMemberPtr new_classic_member(const MemberStart& start, std::vector<std::string_view> topics,
                                  ClassicGenerations& generations);

// Decodes an assignment of the embedded consumer protocol.
GroupAssignment decode_classic_assignment(ByteView bytes);

}  // namespace muir::simulation
