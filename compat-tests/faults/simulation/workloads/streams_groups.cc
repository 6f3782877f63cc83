// A Kafka Streams application with a stateless and a stateful subtopology.  The brokers create its internal topics
// during the faults.

#include <algorithm>

#include "compat-tests/faults/simulation/workloads/group_workload.h"
#include "compat-tests/faults/simulation/workloads/streams_member.h"
#include "wire/schema/streams_group_describe_request.h"
#include "wire/schema/streams_group_describe_response.h"
#include "wire/schema/streams_group_heartbeat_response.h"

namespace muir::simulation {

namespace {

class StreamsGroupsWorkload final : public GroupWorkload {
 public:
  StreamsGroupsWorkload(const WorkloadContext& context, Random random)
      : GroupWorkload(context, random.branch("group"), "streams"),
        partitions_(random.between(2, 3)),
        standbys_(random.below(3)) {
    topology_.subtopologies.push_back(
        {.subtopology_id = kInput, .source_topics = {kInput}, .repartition_sink_topics = {kRepartition}});
    auto& stateful = topology_.subtopologies.emplace_back();
    stateful.subtopology_id = kRepartition;
    stateful.repartition_source_topics.push_back({.name = kRepartition, .partitions = random.one_of({0, partitions_})});
    stateful.state_changelog_topics.push_back(
        {.name = kChangelog, .topic_configs = {{.key = "cleanup.policy", .value = "compact"}}});
    stateful.copartition_groups.push_back({.repartition_source_topics = {0}});
  }

  void configure(Settings& nodes) override {
    configure_sessions(nodes, "streams");
    nodes["group.streams.num.standby.replicas"] = std::to_string(standbys_);
    nodes["group.streams.initial.rebalance.delay.ms"] = random().one_of({"0", "1000"});
    if (random().percent(30)) nodes["group.streams.rack.aware.assignment.tags"] = "zone";
    if (random().percent(60)) {
      nodes["group.streams.topology.description.plugin.class"] =
          "org.apache.kafka.server.streams.InMemoryTopologyDescriptionPlugin";
    }
  }

  void prepare() override {
    add_topic(kInput, partitions_);
    commit_first_offset();
    for (std::int32_t index = 0; index < partitions_; ++index) group_.partitions.emplace(kRepartition, index);
  }

  std::string verify() override {
    await_stable_group();
    cluster_.insist("find the internal topics of the streams group", [this] {
      return cluster_.leader(kRepartition, partitions_ - 1) != nullptr &&
             cluster_.leader(kChangelog, partitions_ - 1) != nullptr;
    });
    verify_offsets();
    stop_members();
    verify_deletion();
    return fmt::format("standbys={} commits={}", standbys_, group_.commits.acknowledged());
  }

 private:
  using Description = wire::StreamsGroupDescribeResponse;

  static constexpr const char* kInput = "streams-input";
  static constexpr const char* kRepartition = "streams-repartition";
  static constexpr const char* kChangelog = "streams-changelog";

  static GroupAssignment tasks_of(const std::vector<Description::TaskIds>& tasks) {
    return assignment_from(tasks, &Description::TaskIds::subtopology_id);
  }

  GroupMemberPtr new_member(const MemberStart& start) override { return new_streams_member(start, topology_); }

  std::optional<GroupSnapshot> describe() override {
    const std::int16_t version = version_between(random(), 0, 1);
    const wire::StreamsGroupDescribeRequest request{.group_ids = {group_.id},
                                                    .include_topology_description = version >= 1};
    const auto response = tool_.call<Description>(request, version);
    const ErrorCode error = response ? sole_result(response->groups).error_code : kResponseMissing;
    if (!tool_.judge("StreamsGroupDescribe", error, {ErrorCode::GROUP_ID_NOT_FOUND})) return std::nullopt;
    const auto& described = response->groups.front();
    GroupSnapshot snapshot{std::string(described.group_state)};
    for (const auto& member : described.members)
      snapshot.members.emplace(member.member_id, tasks_of(member.assignment.active_tasks));
    check_exclusive(snapshot);
    if (snapshot.state == "Stable") check_standbys(described);
    return snapshot;
  }

  // A stateful task has its standbys, as far as there are processes.  No process has a task twice.
  void check_standbys(const Description::DescribedGroup& described) const {
    std::set<std::string_view> processes;
    std::map<GroupPartition, std::vector<std::string_view>> holders;
    for (const auto& member : described.members) {
      processes.insert(member.process_id);
      for (const auto& task : tasks_of(member.assignment.active_tasks)) holders[task].push_back(member.process_id);
      for (const auto& task : tasks_of(member.assignment.standby_tasks)) holders[task].push_back(member.process_id);
    }
    for (const auto& [task, copies] : holders) {
      const std::size_t expected = task.first == kInput ? 1 : std::min(standbys_ + 1, processes.size());
      const std::size_t distinct = std::set(copies.begin(), copies.end()).size();
      if (copies.size() == expected && distinct == expected) continue;
      violation("wrong standby tasks",
                fmt::format("task={} epoch={} copies={} processes={} expected={}", partition_text(task),
                            described.group_epoch, copies.size(), distinct, expected));
    }
  }

  // Sometimes starts another application, whose topology cannot run.
  void work() override {
    if (!random().percent(5)) return;
    GroupClient client(cluster_, fmt::format("streams-broken-{}", ++broken_groups_));
    auto request = streams_join_request(client.id(), "member", topology_);
    const ErrorCode expected = add_mistake(*request.topology);
    const auto response = client.call<wire::StreamsGroupHeartbeatResponse>(request, 1);
    if (!client.judge("StreamsGroupHeartbeat", response ? response->error_code : kResponseMissing, {expected})) return;
    const bool has_tasks = response->active_tasks && !response->active_tasks->empty();
    if (expected != ErrorCode::NONE || has_tasks || !response->status || response->status->empty()) {
      violation("missing error", fmt::format("group={} has a topology that cannot run", client.id()));
    }
  }

  // Returns the error of the heartbeat, or NONE if it reports the mistake in a status.
  ErrorCode add_mistake(StreamsTopology& topology) {
    auto& stateless = topology.subtopologies.front();
    auto& stateful = topology.subtopologies.back();
    switch (random().below(6)) {
      case 0:
        stateless.source_topics = {"streams-missing"};
        return ErrorCode::NONE;
      case 1:
        stateful.source_topics = {kInput};
        stateful.repartition_source_topics.front() = {.name = "streams-too-wide", .partitions = partitions_ + 1};
        stateful.copartition_groups.front().source_topics = {0};
        return ErrorCode::NONE;
      case 2:
        stateful.state_changelog_topics.front().partitions = 1;
        return ErrorCode::STREAMS_INVALID_TOPOLOGY;
      case 3:
        stateful.copartition_groups.front().source_topics = {7};
        return ErrorCode::STREAMS_INVALID_TOPOLOGY;
      case 4:
        stateful.subtopology_id = kInput;
        return ErrorCode::STREAMS_INVALID_TOPOLOGY;
      default:
        stateless.source_topic_regex = {"streams-.*"};
        return ErrorCode::INVALID_REQUEST;
    }
  }

  const std::int32_t partitions_;
  const std::size_t standbys_;
  StreamsTopology topology_;
  int broken_groups_ = 0;
};

}  // namespace

WorkloadPtr streams_groups(const WorkloadContext& context, Random random) {
  return std::make_unique<StreamsGroupsWorkload>(context, random);
}

}  // namespace muir::simulation
