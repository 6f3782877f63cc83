#include "server/coordinator/streams_group/target_assignment.h"

#include <charconv>

#include "server/config/files/config_text.h"

namespace muir::server::streams {
namespace {

constexpr std::string_view kStandbyReplicas = "num.standby.replicas";
constexpr std::string_view kRackAwareTags = "rack.aware.assignment.tags";

std::size_t standby_replicas(const ById<std::string>& configs) {
  std::size_t count = 0;
  if (const auto found = configs.find(kStandbyReplicas); found != configs.end()) {
    std::from_chars(found->second.data(), found->second.data() + found->second.size(), count);
  }
  return count;
}

}  // namespace

ById<std::string> assignment_configs(const GroupConfig& config) {
  ById<std::string> configs;
  configs.emplace(kStandbyReplicas, std::to_string(config.number("streams.num.standby.replicas")));
  const std::vector<std::string> tags = split_list(config.text("streams.rack.aware.assignment.tags"));
  if (!tags.empty()) configs.emplace(kRackAwareTags, join(tags, ","));
  return configs;
}

std::vector<std::string> required_client_tags(const ById<std::string>& assignment_configs) {
  const auto found = assignment_configs.find(kRackAwareTags);
  return found == assignment_configs.end() ? std::vector<std::string>() : split_list(found->second);
}

Candidate candidate_of(const Group& group, std::string_view member_id, const Member& member) {
  const auto reported = group.transient.reported.find(member_id);
  const TaskOffsets* offsets = reported == group.transient.reported.end() ? nullptr : &reported->second.offsets;
  return {member_id, member.metadata.process_id, &member.current.assigned, offsets};
}

std::vector<Candidate> candidates_of(const Group& group) {
  std::vector<Candidate> candidates;
  candidates.reserve(group.members.all().size() + 1);
  for (const auto& [id, member] : group.members.all()) candidates.push_back(candidate_of(group, id, member));
  return candidates;
}

std::vector<Tasks> write_target_assignment(const Group& group, const GroupMetadata& metadata,
                                           const std::vector<Candidate>& candidates, Moment now,
                                           RecordWriter& records) {
  const ConfiguredTopology& configured = *group.transient.topics.configured;
  std::vector<Tasks> targets(candidates.size());
  if (configured.is_ready()) {
    targets = assign_sticky(configured.subtopologies, candidates, standby_replicas(metadata.assignment_configs));
  }
  for (std::size_t at = 0; at < candidates.size(); ++at) {
    const auto before = group.targets.find(candidates[at].member_id);
    if (before == group.targets.end() || before->second != targets[at])
      records.target(candidates[at].member_id, targets[at]);
  }
  records.target_epoch(metadata.epoch, now.wall_ms);
  return targets;
}

}  // namespace muir::server::streams
