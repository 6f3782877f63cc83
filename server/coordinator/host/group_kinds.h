#pragma once

#include <memory>

#include "server/coordinator/group/group_cluster.h"
#include "server/coordinator/group/group_machine.h"

namespace muir::server {

// Returns a machine with groups of all four types.  Both arguments outlive it.
std::unique_ptr<GroupMachine> make_group_machine(const GroupSettings& settings, const GroupCluster& cluster);

}  // namespace muir::server
