#pragma once

#include <string_view>
#include <vector>

#include "server/coordinator/group/group_cluster.h"
#include "server/coordinator/streams_group/group.h"
#include "server/coordinator/streams_group/records.h"
#include "server/coordinator/streams_group/sticky_assignor.h"

namespace muir::server::streams {

// Returns the settings of a group that the assignment depends on, as its record has them.
ById<std::string> assignment_configs(const GroupConfig& config);

// Returns the client tags that these settings require of every member.
std::vector<std::string> required_client_tags(const ById<std::string>& assignment_configs);

Candidate candidate_of(const Group& group, std::string_view member_id, const Member& member);
std::vector<Candidate> candidates_of(const Group& group);

// Computes the target assignment for the epoch of `metadata`, and writes what differs from the group's.  No member gets
// a task unless the topology is ready.  Returns the tasks of each candidate.
std::vector<Tasks> write_target_assignment(const Group& group, const GroupMetadata& metadata,
                                           const std::vector<Candidate>& candidates, Moment now, RecordWriter& records);

}  // namespace muir::server::streams
