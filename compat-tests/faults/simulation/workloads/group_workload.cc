#include "compat-tests/faults/simulation/workloads/group_workload.h"

namespace muir::simulation {

GroupWorkload::GroupWorkload(const WorkloadContext& context, Random random, const std::string& group_id)
    : group_{.context = context, .id = group_id},
      cluster_(context.bootstrap, random.branch("tool")),
      tool_(cluster_, group_id) {
  group_.session_timeout = std::chrono::seconds(random.between(3, 6));
  members_.resize(2 + random.below(3));
}

void GroupWorkload::configure_sessions(Settings& nodes, std::string_view type) {
  const std::string prefix = fmt::format("group.{}.", type);
  nodes[prefix + "min.heartbeat.interval.ms"] = "500";
  nodes[prefix + "heartbeat.interval.ms"] = "500";
  nodes[prefix + "min.session.timeout.ms"] = "1000";
  nodes[prefix + "session.timeout.ms"] = std::to_string(group_.session_timeout / 1ms);
  nodes[prefix + "assignment.interval.ms"] = random().one_of({"0", "300", "1000"});
  nodes["offsets.retention.check.interval.ms"] = "5000";
}

void GroupWorkload::add_topic(const std::string& name, std::int32_t partitions) {
  cluster_.create_topic(name, partitions, group_.context.with_tiering({}));
  cluster_.insist("find the id of " + name, [&] {
    const std::optional<Uuid> id = cluster_.topic_id(name);
    if (id) group_.topic_ids[name] = *id;
    return id.has_value();
  });
  for (std::int32_t index = 0; index < partitions; ++index) group_.partitions.emplace(name, index);
}

void GroupWorkload::commit_first_offset() {
  const GroupPartition& partition = *group_.partitions.begin();
  const std::int64_t offset = group_.commits.begin(partition_text(partition));
  tool_.expect("OffsetCommit", ErrorCode::NONE, [&] { return tool_.commit({partition, offset}); });
  group_.commits.acknowledge(partition_text(partition), offset);
}

void GroupWorkload::run() {
  for (std::size_t instance = 0; instance < members_.size(); ++instance) {
    threads_.emplace_back(&GroupWorkload::run_instance, this, static_cast<int>(instance),
                          random().branch("instance", instance));
  }
  while (!group_.context.is_stopping) {
    work();
    if (random().percent(25)) describe();
    if (random().percent(5)) tool_.is_listed();
    std::this_thread::sleep_for(random().between(100ms, 500ms));
  }
}

void GroupWorkload::run_instance(int instance, Random random) {
  GroupMemberPtr& member = members_[static_cast<std::size_t>(instance)];
  std::optional<std::string> instance_id;
  if (random.percent(35)) instance_id = fmt::format("instance-{}", instance);
  for (int start = 0; !is_closing_; ++start) {
    std::this_thread::sleep_for(random.between(0s, 3s));
    const std::string name = fmt::format("member-{}-{}", instance, start);
    member = new_member({group_, instance, name, instance_id, random.branch(name)});
    run_member(*member, random);
    const bool leaves = is_closing_ || random.percent(70);
    note(fmt::format("Stopping member group={} client={} leaves={}", group_.id, name, leaves));
    if (leaves) member->leave(is_closing_ || random.percent(25));
    member.reset();
  }
}

void GroupWorkload::run_member(GroupMember& member, Random& random) const {
  const auto end = std::chrono::steady_clock::now() + random.between(2s, 35s);
  while (!is_closing_ && (group_.context.is_stopping || std::chrono::steady_clock::now() < end)) {
    member.poll();
    const bool stalls = !group_.context.is_stopping && random.percent(1);
    std::this_thread::sleep_for(random.between(300ms, stalls ? 2 * group_.session_timeout : 700ms));
  }
}

void GroupWorkload::check_exclusive(const GroupSnapshot& snapshot) const {
  std::map<GroupPartition, std::string> owners;
  for (const auto& [member, assignment] : snapshot.members) {
    for (const GroupPartition& partition : assignment) {
      const auto [owner, is_new] = owners.emplace(partition, member);
      if (is_new) continue;
      violation("two owners", fmt::format("group={} describes {} for {} and {}", group_.id, partition_text(partition),
                                          owner->second, member));
    }
  }
}

std::string GroupWorkload::why_unstable() {
  const std::optional<GroupSnapshot> snapshot = describe();
  if (!snapshot) return "it has no description";
  if (snapshot->state != "Stable") return "it is " + snapshot->state;
  if (snapshot->members.size() != members_.size())
    return fmt::format("it has {} members, not {}", snapshot->members.size(), members_.size());
  GroupAssignment assigned;
  for (const GroupMemberPtr& member : members_) {
    if (member == nullptr) return "a member has not started";
    const auto found = snapshot->members.find(member->id());
    if (found == snapshot->members.end()) return "it lacks the member " + member->id();
    if (!member->agrees_with(found->second)) {
      return fmt::format("{} has {}, but is described with {}", member->id(), assignment_text(member->owned()),
                         assignment_text(found->second));
    }
    assigned.insert(found->second.begin(), found->second.end());
  }
  return assigned == group_.partitions ? "" : "it assigns only " + assignment_text(assigned);
}

void GroupWorkload::await_stable_group() {
  expect_eventually("unstable group", [this] {
    const std::string problem = why_unstable();
    return problem.empty() ? "" : fmt::format("group={}: {}", group_.id, problem);
  });
  await_listing(true);
  tool_.expect("DeleteGroups", ErrorCode::NON_EMPTY_GROUP, [this] { return tool_.delete_group(); });
}

void GroupWorkload::await_listing(bool is_expected) {
  cluster_.insist(fmt::format("ListGroups group={} expected={}", group_.id, is_expected),
                  [&] { return tool_.is_listed() == is_expected; });
}

void GroupWorkload::verify_offsets() {
  tool_.expect("OffsetDelete", ErrorCode::GROUP_SUBSCRIBED_TO_TOPIC,
               [this] { return tool_.delete_offset(*group_.partitions.begin()); });
  group_.check_offsets(tool_.await_offsets());
}

void GroupWorkload::stop_members() {
  is_closing_ = true;
  for (std::thread& thread : threads_) thread.join();
  cluster_.insist("remove the members of group " + group_.id, [this] {
    const std::optional<GroupSnapshot> snapshot = describe();
    return snapshot && snapshot->state == "Empty";
  });
}

void GroupWorkload::verify_deletion() {
  cluster_.insist("DeleteGroups group=" + group_.id, [this] {
    const ErrorCode error = tool_.delete_group();
    return error == ErrorCode::GROUP_ID_NOT_FOUND || tool_.judge("DeleteGroups", error, {ErrorCode::NON_EMPTY_GROUP});
  });
  await_listing(false);
  if (!tool_.await_offsets().empty()) violation("deleted offset exists", "group=" + group_.id);
}

}  // namespace muir::simulation
