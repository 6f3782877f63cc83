#pragma once

#include <memory>

#include "compat-tests/bench/group_load/group_member.h"

namespace muir::compat {

// Returns a member of the classic protocol that gives up all partitions in each rebalance.  As the leader it assigns
// them round-robin.
std::unique_ptr<GroupMember> make_classic_member(const TargetGroup& group);

// Returns a member of the protocol of KIP-848, with the broker's default assignor.
std::unique_ptr<GroupMember> make_consumer_member(const TargetGroup& group);

}  // namespace muir::compat
