#include "compat-tests/faults/simulation/workloads/group_member.h"

namespace muir::simulation {

const std::string& ObservedGroup::name_of(const Uuid& topic_id) const {
  for (const auto& [name, known] : topic_ids) {
    if (known == topic_id) return name;
  }
  violation("wrong assignment", fmt::format("group={} has the unknown topic {}", id, topic_id.to_string()));
}

void ObservedGroup::check_offsets(const GroupOffsets& offsets, std::int64_t time) {
  for (const GroupPartition& partition : partitions) {
    const std::string problem = commits.problem_of_read(partition_text(partition), offset_in(offsets, partition), time);
    if (!problem.empty()) violation("wrong committed offset", fmt::format("group={}: {}", id, problem));
  }
}

GroupMember::GroupMember(const MemberStart& start)
    : group_(start.group),
      cluster_(group_.context.bootstrap, start.random),
      coordinator_(cluster_, group_.id, start.name),
      instance_id_(start.instance_id),
      id_(start.name),
      is_slow_(random().percent(20)) {}

bool GroupMember::judge_heartbeat(std::string_view request, ErrorCode error) {
  if (error == ErrorCode::NONE) return true;
  if (is_caused_by_faults(error)) {
    has_lost_heartbeat_ = true;
    return coordinator_.judge(request, error);
  }
  const bool is_about_instance = error == ErrorCode::UNRELEASED_INSTANCE_ID || error == ErrorCode::FENCED_INSTANCE_ID;
  const bool is_removed = error == ErrorCode::UNKNOWN_MEMBER_ID || error == ErrorCode::FENCED_MEMBER_EPOCH ||
                          error == ErrorCode::GROUP_ID_NOT_FOUND;
  const bool has_cause = (is_about_instance && instance_id_) || (is_removed && epoch_ != 0);
  epoch_ = 0;
  owned_.clear();
  assigned_.clear();
  return coordinator_.judge(request, error, {has_cause ? error : ErrorCode::NONE});
}

void GroupMember::claim(GroupAssignment assignment) {
  const std::string details =
      fmt::format("group={} member={} epoch={} partitions={}", group_.id, id_, epoch_, assignment_text(assignment));
  if (assignment != owned_) note("Assigned " + details);
  for (const GroupPartition& partition : assignment) {
    if (!group_.partitions.contains(partition)) violation("wrong assignment", details);
    owned_.insert(partition);
    if (group_.changes_protocol) continue;
    const std::string& owner = group_.owners[partition].try_emplace(epoch_, owner_name()).first->second;
    if (owner != owner_name())
      violation("two owners", fmt::format("{}: {} has {} in that epoch", details, owner, partition_text(partition)));
  }
  assigned_ = std::move(assignment);
}

void GroupMember::release_revoked() {
  if (!is_slow_ || group_.context.is_stopping || random().percent(15)) owned_ = assigned_;
}

// Another member gets a partition that this one has not released only if this one is fenced.
bool GroupMember::is_superseded(const GroupPartition& partition) const {
  const auto found = group_.owners.find(partition);
  if (has_lost_heartbeat_ || found == group_.owners.end()) return false;
  const auto& [epoch, owner] = *found->second.rbegin();
  return epoch > epoch_ && owner != owner_name();
}

void GroupMember::commit_sometimes(int version_min) {
  if (owned_.empty() || group_.context.is_stopping || random().percent(40)) return;
  GroupCommit commit{
      .partition = random().pick(owned_), .member_id = id_, .instance_id = instance_id_, .epoch = epoch_};
  const auto topic = group_.topic_ids.find(commit.partition.first);
  if (topic != group_.topic_ids.end()) commit.topic_id = topic->second;
  commit.version = version_between(random(), version_min, commit.topic_id.is_zero() ? 9 : 10);
  if (epoch_ > 1 && random().percent(10)) --commit.epoch;  // As if a heartbeat had overtaken the commit.
  const std::string key = partition_text(commit.partition);
  commit.offset = group_.commits.begin(key);
  const bool must_fail = is_superseded(commit.partition);

  const ErrorCode error = coordinator_.commit(commit);
  if (!coordinator_.judge(
          "OffsetCommit", error,
          {ErrorCode::UNKNOWN_MEMBER_ID, ErrorCode::ILLEGAL_GENERATION, ErrorCode::STALE_MEMBER_EPOCH,
           ErrorCode::REBALANCE_IN_PROGRESS, ErrorCode::FENCED_INSTANCE_ID, ErrorCode::GROUP_ID_NOT_FOUND})) {
    if (!is_caused_by_faults(error)) group_.commits.reject(key, commit.offset);
    return;
  }
  if (must_fail)
    violation("commit of a former owner",
              fmt::format("group={} member={} epoch={} partition={}", group_.id, id_, commit.epoch, key));
  group_.commits.acknowledge(key, commit.offset);
  // The commit proves that this coordinator was not stale when the commit began.
  if (const auto offsets = coordinator_.fetch_offsets()) group_.check_offsets(*offsets, commit.offset);
}

}  // namespace muir::simulation
