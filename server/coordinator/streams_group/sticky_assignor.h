#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "server/coordinator/streams_group/configured_topology.h"
#include "server/coordinator/streams_group/tasks.h"

namespace muir::server::streams {

// One member, as input of the assignor.
struct Candidate {
  std::string_view member_id;
  std::string_view process_id;
  const Tasks* assigned = nullptr;       // Not null.
  const TaskOffsets* offsets = nullptr;  // The state that it has on disk.  May be null.
};

// Returns the target assignment of each member, in the order of `members`.
// - Every task is active on one member, and the numbers of active tasks differ by at most one.
// - A stateful task has `standby_replicas` standbys if there are enough processes.  No process has a task twice.
// - Within these rules a task stays on its member, or else goes to a member that has its state.
std::vector<Tasks> assign_sticky(const ConfiguredSubtopologies& subtopologies, const std::vector<Candidate>& members,
                                 std::size_t standby_replicas);

}  // namespace muir::server::streams
