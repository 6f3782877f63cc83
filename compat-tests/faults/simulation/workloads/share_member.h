#pragma once

#include <chrono>

#include "compat-tests/faults/simulation/workloads/group_member.h"
#include "compat-tests/faults/simulation/workloads/share_history.h"

namespace muir::simulation {

// Says when the members of a share group leave records without an acknowledgement.
struct ShareNeglect {
  std::chrono::steady_clock::time_point always_until;
  std::size_t later_percent = 0;
};

// Returns a share consumer (KIP-932) of the group's only topic.  After the faults it accepts every record.
GroupMemberPtr new_share_member(const MemberStart& start, ShareHistory& history, ShareNeglect neglect);

}  // namespace muir::simulation
