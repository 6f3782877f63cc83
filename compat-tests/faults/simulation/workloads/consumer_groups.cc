// A consumer group with members of the classic protocol, of KIP-848, or of both, and groups that have only offsets.

#include "compat-tests/faults/simulation/workloads/classic_member.h"
#include "compat-tests/faults/simulation/workloads/consumer_member.h"
#include "compat-tests/faults/simulation/workloads/group_workload.h"
#include "wire/schema/consumer_group_describe_request.h"
#include "wire/schema/consumer_group_describe_response.h"
#include "wire/schema/describe_groups_request.h"
#include "wire/schema/describe_groups_response.h"

namespace muir::simulation {

namespace {

class ConsumerGroupsWorkload final : public GroupWorkload {
 public:
  ConsumerGroupsWorkload(const WorkloadContext& context, Random random)
      : GroupWorkload(context, random.branch("group"), "consumers"),
        classic_percent_(random.one_of<std::size_t>({0, 60, 100})),
        has_equal_subscriptions_(random.percent(50)) {
    group_.changes_protocol = classic_percent_ != 0 && classic_percent_ != 100;
  }

  void configure(Settings& nodes) override {
    configure_sessions(nodes, "consumer");
    nodes["group.min.session.timeout.ms"] = "1000";
    nodes["group.initial.rebalance.delay.ms"] = random().one_of({"0", "500", "1500"});
    nodes["group.consumer.assignors"] = random().one_of({"uniform,range", "range,uniform"});
    nodes["group.consumer.regex.refresh.interval.ms"] = "10000";
  }

  void prepare() override {
    add_topic(kFirstTopic, random().between(2, 4));
    add_topic(kSecondTopic, random().between(1, 2));
    commit_first_offset();
  }

  std::string verify() override {
    await_stable_group();
    verify_offsets();
    verify_simple_groups();
    stop_members();
    group_.check_offsets(tool_.await_offsets());
    verify_deletion();
    return fmt::format("classic_percent={} commits={}", classic_percent_, group_.commits.acknowledged());
  }

 private:
  static constexpr const char* kFirstTopic = "consumed-a";
  static constexpr const char* kSecondTopic = "consumed-b";

  // An instance keeps its topics, because a static classic member that restarts causes no rebalance.
  GroupMemberPtr new_member(const MemberStart& start) override {
    std::vector<std::string_view> topics{kFirstTopic};
    if (has_equal_subscriptions_ || start.instance % 2 == 0) topics.emplace_back(kSecondTopic);
    if (start.random.branch("protocol").percent(classic_percent_))
      return new_classic_member(start, std::move(topics), generations_);
    return new_consumer_member(start, std::move(topics));
  }

  std::optional<GroupSnapshot> describe() override {
    using Response = wire::ConsumerGroupDescribeResponse;
    const wire::ConsumerGroupDescribeRequest request{.group_ids = {group_.id}};
    const auto response = tool_.call<Response>(request, version_between(random(), 0, 1));
    const ErrorCode error = response ? sole_result(response->groups).error_code : kResponseMissing;
    if (error == ErrorCode::GROUP_ID_NOT_FOUND) return describe_classic();
    if (!tool_.judge("ConsumerGroupDescribe", error)) return std::nullopt;
    GroupSnapshot snapshot{std::string(response->groups.front().group_state)};
    for (const auto& member : response->groups.front().members) {
      snapshot.members.emplace(member.member_id, group_.with_names(member.assignment.topic_partitions));
    }
    check_exclusive(snapshot);
    return snapshot;
  }

  std::optional<GroupSnapshot> describe_classic() {
    const wire::DescribeGroupsRequest request{.groups = {group_.id}};
    const auto response = tool_.call<wire::DescribeGroupsResponse>(request, version_between(random(), 0, 6));
    const ErrorCode error = response ? sole_result(response->groups).error_code : kResponseMissing;
    if (!tool_.judge("DescribeGroups", error, {ErrorCode::GROUP_ID_NOT_FOUND})) return std::nullopt;
    GroupSnapshot snapshot{std::string(response->groups.front().group_state)};
    for (const auto& member : response->groups.front().members) {
      snapshot.members.emplace(member.member_id, decode_classic_assignment(member.member_assignment));
    }
    check_exclusive(snapshot);
    return snapshot;
  }

  void work() override {
    if (random().percent(20)) use_simple_group();
    if (random().percent(3)) send_invalid_consumer_heartbeat(tool_, random());
  }

  // Commits one offset for a new group.  The offset stays, expires or is deleted.
  void use_simple_group() {
    GroupCommit commit{.partition = {kFirstTopic, 0}, .offset = ++simple_groups_};
    GroupClient client(cluster_, fmt::format("simple-{}", commit.offset));
    const bool expires = random().percent(15);
    commit.version = version_between(random(), 2, expires ? 4 : 9);
    if (expires) commit.retention_ms = 1000;
    if (!client.judge("OffsetCommit", client.commit(commit)) || expires) return;
    if (random().percent(50)) {
      const ErrorCode error = random().percent(50) ? client.delete_group() : client.delete_offset(commit.partition);
      if (!client.judge("DeleteGroups or OffsetDelete", error)) return;
      commit.offset = -1;
    }
    simple_offsets_[client.id()] = commit.offset;
  }

  void verify_simple_groups() {
    for (const auto& [id, expected] : simple_offsets_) {
      const std::int64_t found = offset_in(GroupClient(cluster_, id).await_offsets(), {kFirstTopic, 0});
      if (found == expected) continue;
      violation(expected < 0 ? "deleted offset exists" : "wrong committed offset",
                fmt::format("group={} offset={} expected={}", id, found, expected));
    }
  }

  const std::size_t classic_percent_;
  const bool has_equal_subscriptions_;
  ClassicGenerations generations_;
  std::int64_t simple_groups_ = 0;
  std::map<std::string, std::int64_t> simple_offsets_;  // Only groups whose requests were all acknowledged.
};

}  // namespace

WorkloadPtr consumer_groups(const WorkloadContext& context, Random random) {
  return std::make_unique<ConsumerGroupsWorkload>(context, random);
}

}  // namespace muir::simulation
