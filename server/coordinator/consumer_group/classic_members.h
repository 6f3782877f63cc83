#pragma once

#include <cstdint>
#include <vector>

#include "server/coordinator/consumer_group/consumer_groups.h"

// The classic protocol in a consumer group.  A member's epoch is its generation, the group has no leader, and each
// JoinGroup is one step of the member's reconciliation.  So no request waits for other members.
namespace muir::server::consumer {

// Carries out a JoinGroup for a group of any type, or a new one.  A consumer or streams group without members is
// replaced by a classic group, which keeps the committed offsets.
void join_group(GroupMachine& machine, JoinCommand command, JoinReply reply, Moment now, Effects& effects);

// These are for a `group` of `groups`, and otherwise like the commands of ClassicGroups.
void sync_group(ConsumerGroups& groups, const ConsumerGroup& group, const SyncCommand& command, SyncReply reply,
                Moment now, Effects& effects);
wire::ErrorCode classic_heartbeat(ConsumerGroups& groups, const ConsumerGroup& group, MemberIdentity member,
                                  std::int32_t generation, Moment now);
std::vector<wire::ErrorCode> leave_group(ConsumerGroups& groups, const ConsumerGroup& group,
                                         const std::vector<MemberIdentity>& members, Moment now, Effects& effects);

}  // namespace muir::server::consumer
