// Transcripts of the streams rebalance protocol.  The comment of a test is the rule of KIP-1071 or of the KIP it names.
#include <gtest/gtest.h>

#include "server/config/keys/streams_plugins.h"
#include "server/coordinator/streams_group/streams_testing.h"

namespace muir::server::streams {
namespace {

using namespace std::chrono_literals;
using wire::ErrorCode;
using enum Status::Code;

// Returns the detail of a status, or "none".
std::string status_of(const Replied& reply, Status::Code code) {
  for (const auto& status : *reply->response.status) {
    if (status.status_code == static_cast<std::int8_t>(code)) return std::string(status.status_detail);
  }
  return "none";
}

ErrorCode error_of(const Replied& reply) { return reply->response.error_code; }

class StreamsGroupTest : public ::testing::Test {
 protected:
  explicit StreamsGroupTest(ConfigMap settings = {}) : broker(test_config(std::move(settings))) { set_partitions(4); }

  void set_partitions(std::int32_t count) {
    broker.topics.set("input", count);
    broker.topics.set("changelog", count);
  }

  void settle(const std::vector<TestMember*>& members) {
    for (int round = 0; round < 5; ++round) {
      for (TestMember* member : members) ASSERT_EQ(error_of(member->beat(broker)), ErrorCode::NONE);
    }
    ASSERT_EQ(broker.group().state(), "Stable");
  }

  ErrorCode commit(std::string_view member_id, std::int32_t epoch, std::int32_t partition, std::int16_t version = 9) {
    CommitCommand command;
    command.group_id = kGroup;
    command.member.member_id = member_id;
    command.generation_id = epoch;
    command.version = version;
    command.topics.push_back({"input", {}, {{partition, 7, -1, ""}}});
    Effects effects;
    const ErrorCode error = broker.machine().commit_offsets(command, broker.now(), effects).error;
    broker.append(effects);
    return error;
  }

  ErrorCode delete_group() {
    Effects effects;
    const ErrorCode error = broker.machine().delete_group(kGroup, effects);
    broker.append(effects);
    return error;
  }

  TestCoordinator broker;
  TestMember a{"a"}, b{"b"};
};

// A member joins with epoch 0 and its topology, and gets the group's epoch and its tasks.
TEST_F(StreamsGroupTest, FirstMemberGetsAllTasks) {
  const Replied reply = a.beat(broker);
  EXPECT_EQ(a.epoch, 2);
  EXPECT_EQ(text_of(a.tasks), "A0_0 A0_1 A0_2 A0_3");
  EXPECT_TRUE(reply->response.status->empty());
  EXPECT_EQ(reply->response.heartbeat_interval_ms, 5'000);
  std::vector<int> types;
  types.reserve(broker.log.size());
  for (const CoordinatorRecord& record : broker.log) types.push_back(static_cast<int>(record.key[1]));
  EXPECT_EQ(types, (std::vector{19, 23, 17, 21, 20, 22}));
}

// The tasks are null in a response if they have not changed.
TEST_F(StreamsGroupTest, SteadyHeartbeatWritesAndReturnsNothing) {
  a.beat(broker);
  const std::size_t records = broker.log.size();
  broker.topics.set("unrelated", 1);
  EXPECT_FALSE(a.beat(broker)->response.active_tasks);
  EXPECT_EQ(broker.log.size(), records);
}

// A task is given to its new owner only after the old one has confirmed that it has revoked it.
TEST_F(StreamsGroupTest, TaskMovesAfterItIsRevoked) {
  a.beat(broker);
  b.beat(broker);
  EXPECT_EQ(b.epoch, 3);
  a.beat(broker);
  EXPECT_EQ(a.epoch, 2);
  EXPECT_EQ(text_of(a.tasks), "A0_0 A0_1");
  b.beat(broker);
  EXPECT_EQ(text_of(b.tasks), "");
  EXPECT_EQ(broker.group().state(), "Reconciling");
  a.beat(broker);
  b.beat(broker);
  EXPECT_EQ(a.epoch, 3);
  EXPECT_EQ(text_of(b.tasks), "A0_2 A0_3");
  EXPECT_EQ(broker.group().state(), "Stable");
}

// The number of standby replicas is a configuration of the group, and changing it starts a rebalance.
TEST_F(StreamsGroupTest, StandbysFollowTheGroupConfiguration) {
  settle({&a, &b});
  broker.topics.configure_group("streams.num.standby.replicas", "1");
  settle({&a, &b});
  EXPECT_EQ(text_of(a.tasks), "A0_0 A0_1 S0_2 S0_3");
  EXPECT_EQ(text_of(b.tasks), "A0_2 A0_3 S0_0 S0_1");
  b.leave(broker);
  a.beat(broker);
  EXPECT_EQ(text_of(a.tasks), "A0_0 A0_1 A0_2 A0_3") << "standbys are promoted in one step";
}

// Two threads of one process never have the same task.
TEST_F(StreamsGroupTest, OneProcessGetsNoStandbys) {
  broker.topics.configure_group("streams.num.standby.replicas", "1");
  b.process_id = a.process_id;
  settle({&a, &b});
  EXPECT_EQ(text_of(a.tasks) + " " + text_of(b.tasks), "A0_0 A0_1 A0_2 A0_3");
}

TEST_F(StreamsGroupTest, ActiveTaskBecomesAStandbyWithoutAGap) {
  broker.topics.configure_group("streams.num.standby.replicas", "1");
  a.beat(broker);
  b.beat(broker);
  a.beat(broker);
  EXPECT_EQ(text_of(a.tasks), "A0_0 A0_1 S0_2 S0_3");
}

// A member is removed if it sends no heartbeat within the session time-out.
TEST_F(StreamsGroupTest, SilentMemberExpiresAlsoAfterARestart) {
  settle({&a, &b});
  broker.restart();
  broker.advance(44s);
  a.beat(broker);
  broker.advance(1s);
  EXPECT_EQ(error_of(b.beat(broker)), ErrorCode::UNKNOWN_MEMBER_ID);
  a.beat(broker);
  EXPECT_EQ(a.tasks.size(), 4U);
}

TEST_F(StreamsGroupTest, ExpiryIsRepeatedIfTheLogRefusesIt) {
  a.beat(broker);
  broker.refuses_appends = true;
  broker.advance(45s);
  broker.refuses_appends = false;
  broker.advance(1s);
  EXPECT_EQ(broker.group().state(), "Empty");
}

// A member is removed if it does not revoke its tasks within its rebalance time-out.
TEST_F(StreamsGroupTest, MemberThatKeepsARevokedTaskIsRemoved) {
  a.beat(broker);
  b.beat(broker);
  broker.heartbeat(a.request());
  broker.advance(9s);
  EXPECT_EQ(error_of(broker.heartbeat(a.request())), ErrorCode::NONE);
  broker.advance(1s);
  EXPECT_EQ(error_of(a.beat(broker)), ErrorCode::UNKNOWN_MEMBER_ID);
}

TEST_F(StreamsGroupTest, RefusedExpiryKeepsTheDeadlineOfARevocation) {
  a.beat(broker);
  b.beat(broker);
  broker.heartbeat(a.request());
  broker.refuses_appends = true;
  broker.advance(45s);
  broker.refuses_appends = false;
  EXPECT_EQ(error_of(broker.heartbeat(a.request())), ErrorCode::NONE);
  broker.advance(10s);
  EXPECT_EQ(error_of(a.beat(broker)), ErrorCode::UNKNOWN_MEMBER_ID);
}

// Another epoch is fenced, except for the previous one of a member that has missed a response.
TEST_F(StreamsGroupTest, OnlyTheCurrentAndThePreviousEpochAreAccepted) {
  a.beat(broker);
  set_partitions(5);
  broker.heartbeat(a.request());
  a.beat(broker);
  EXPECT_EQ(a.tasks.size(), 5U);
  for (const std::int32_t epoch : {1, 4}) {
    a.epoch = epoch;
    EXPECT_EQ(error_of(a.beat(broker)), ErrorCode::FENCED_MEMBER_EPOCH);
  }
}

// While a source topic is missing the group is not ready, and no member has a task.
TEST_F(StreamsGroupTest, MissingSourceTopicRevokesAllTasks) {
  a.beat(broker);
  broker.topics.remove("input");
  EXPECT_EQ(status_of(a.beat(broker), MISSING_SOURCE_TOPICS), "Source topics input are missing.");
  EXPECT_EQ(text_of(a.tasks), "");
  EXPECT_EQ(broker.group().state(), "NotReady");
  broker.topics.set("input", 4);
  settle({&a});
}

// The broker creates the internal topics, and reports them as missing until they exist.
TEST_F(StreamsGroupTest, MissingInternalTopicsAreRequestedAndFailuresRemembered) {
  broker.topics.remove("changelog");
  const Replied reply = a.beat(broker);
  EXPECT_EQ(status_of(reply, MISSING_INTERNAL_TOPICS), "Internal topics are missing: changelog");
  EXPECT_EQ(reply->incomplete->internal_partitions.at("changelog"), 4);
  broker.groups().creation_failed(kGroup, "no space", broker.now());
  broker.advance(9s);
  EXPECT_EQ(a.beat(broker)->creation_errors, "no space");
  broker.advance(1s);
  EXPECT_EQ(a.beat(broker)->creation_errors, "");
}

// A member with the group's topology epoch must have the group's topology.  One with an older epoch is stale.
TEST_F(StreamsGroupTest, TopologyCannotChange) {
  Request request = a.request();
  request.topology->epoch = 1;
  a.send(broker, request);
  request.member_id = "other";
  request.topology->subtopologies[0].state_changelog_topics.clear();
  const std::size_t records = broker.log.size();
  EXPECT_EQ(broker.heartbeat(request)->response.error_message, "Topology updates are not supported yet.");
  EXPECT_EQ(broker.log.size(), records);
  EXPECT_EQ(status_of(b.beat(broker), STALE_TOPOLOGY),
            "The member's topology epoch 0 is behind the group's topology epoch 1.");
}

TEST_F(StreamsGroupTest, UnknownTasksAreRefused) {
  a.beat(broker);
  a.tasks[{Role::standby, {"0", 4}}] = 0;
  EXPECT_EQ(error_of(a.beat(broker)), ErrorCode::INVALID_REQUEST);
}

// The first assignment of an empty group waits for more members.
TEST_F(StreamsGroupTest, InitialDelayGathersMembers) {
  broker.topics.configure_group("streams.initial.rebalance.delay.ms", "3000");
  EXPECT_NE(status_of(a.beat(broker), ASSIGNMENT_DELAYED), "none");
  b.beat(broker);
  EXPECT_EQ(broker.group().state(), "Assigning");
  broker.advance(3s);
  a.beat(broker);
  b.beat(broker);
  EXPECT_EQ(a.tasks.size(), 2U);
  EXPECT_EQ(b.tasks.size(), 2U);
}

// KIP-1263: assignments are at least one interval apart.
TEST_F(StreamsGroupTest, AssignmentWaitsForTheInterval) {
  broker.topics.configure_group("streams.assignment.interval.ms", "1000");
  a.beat(broker);
  EXPECT_EQ(status_of(b.beat(broker), ASSIGNMENT_DELAYED),
            "Assignment delayed due to the configured assignment interval.");
  broker.advance(1s);
  settle({&a, &b});
}

TEST_F(StreamsGroupTest, AssignmentDoesNotWaitForATimestampInTheFuture) {
  broker.topics.configure_group("streams.assignment.interval.ms", "1000");
  a.beat(broker);
  broker.advance(-1ms);
  EXPECT_EQ(status_of(b.beat(broker), ASSIGNMENT_DELAYED), "none");
}

// One member can ask all others to shut down.  The request ends when the group is empty.
TEST_F(StreamsGroupTest, ShutdownRequestLastsUntilTheGroupIsEmpty) {
  settle({&a, &b});
  a.epoch = kLeaveEpoch;
  Request request = a.request();
  request.shutdown_application = true;
  a.send(broker, request);
  EXPECT_NE(status_of(b.beat(broker), SHUTDOWN_APPLICATION).find("member a encountered"), std::string::npos);
  b.leave(broker);
  EXPECT_EQ(status_of(TestMember("c").beat(broker), SHUTDOWN_APPLICATION), "none");
}

// Members learn which endpoint has which partitions, whenever their endpoint epoch is outdated.
TEST_F(StreamsGroupTest, EndpointsAreSentWhenTheyChange) {
  a.beat(broker);
  Request request = b.request();
  request.user_endpoint = Request::Endpoint{"b.example", 80};
  b.send(broker, request);
  settle({&a, &b});
  const Replied reply = a.beat(broker);
  ASSERT_EQ(reply->response.partitions_by_user_endpoint->size(), 1U);
  const auto& endpoint = reply->response.partitions_by_user_endpoint->front();
  EXPECT_EQ(endpoint.user_endpoint.host, "b.example");
  EXPECT_EQ(endpoint.active_partitions.at(0).partitions, (std::vector{2, 3}));
  request = a.request();
  request.endpoint_information_epoch = reply->response.endpoint_information_epoch;
  EXPECT_FALSE(a.send(broker, request)->response.partitions_by_user_endpoint);
}

// KIP-345: a static member that returns gets its tasks back without a rebalance, and its old id is fenced.
TEST_F(StreamsGroupTest, StaticMemberKeepsItsTasksOverARestart) {
  a.instance_id = "one";
  settle({&a, &b});
  TestMember successor("successor", a.process_id);
  successor.instance_id = "one";
  EXPECT_EQ(error_of(successor.beat(broker)), ErrorCode::UNRELEASED_INSTANCE_ID);
  a.leave(broker, kStaticLeaveEpoch);
  successor.beat(broker);
  EXPECT_EQ(text_of(successor.tasks), "A0_0 A0_1");
  EXPECT_EQ(broker.group().metadata.epoch, 3);
  a.epoch = 3;
  EXPECT_EQ(error_of(a.beat(broker)), ErrorCode::FENCED_INSTANCE_ID);
}

TEST_F(StreamsGroupTest, MissingClientTagsAreReportedSinceVersionOne) {
  broker.topics.configure_group("streams.rack.aware.assignment.tags", "zone, rack");
  Request request = a.request();
  request.client_tags.emplace().push_back({"rack", "r1"});
  EXPECT_NE(status_of(a.send(broker, request), MISSING_CLIENT_TAGS).find(": [zone]."), std::string::npos);
  EXPECT_EQ(status_of(broker.heartbeat(a.request(), 0), MISSING_CLIENT_TAGS), "none");
}

// KIP-1251: a commit may have an older epoch if the member has had the task since then.
TEST_F(StreamsGroupTest, CommitIsCheckedAgainstTheEpochOfTheTask) {
  a.beat(broker);
  set_partitions(5);
  a.beat(broker);
  broker.restart();
  EXPECT_EQ(commit("a", 3, 4), ErrorCode::NONE);
  EXPECT_EQ(commit("a", 2, 0), ErrorCode::NONE);
  EXPECT_EQ(commit("a", 2, 4), ErrorCode::STALE_MEMBER_EPOCH);
  EXPECT_EQ(commit("a", 4, 0), ErrorCode::STALE_MEMBER_EPOCH);
  EXPECT_EQ(commit("a", 3, 0, 8), ErrorCode::UNSUPPORTED_VERSION);
  EXPECT_EQ(commit("", -1, 0), ErrorCode::UNKNOWN_MEMBER_ID);
  a.leave(broker);
  EXPECT_EQ(commit("", -1, 0), ErrorCode::NONE);
}

TEST_F(StreamsGroupTest, FetchOfAMemberNeedsItsEpoch) {
  a.beat(broker);
  const auto fetch = [&](std::optional<std::string> member, std::int32_t epoch) {
    return broker.machine().fetch_offsets({std::string(kGroup), {}, false, std::move(member), epoch}).error;
  };
  EXPECT_EQ(fetch({}, -1), ErrorCode::NONE);
  EXPECT_EQ(fetch("a", 2), ErrorCode::NONE);
  EXPECT_EQ(fetch("a", 1), ErrorCode::STALE_MEMBER_EPOCH);
  EXPECT_EQ(fetch("b", 2), ErrorCode::UNKNOWN_MEMBER_ID);
}

// An empty classic group becomes a streams group and keeps its offsets.
TEST_F(StreamsGroupTest, EmptyClassicGroupIsConverted) {
  ASSERT_EQ(commit("", -1, 0), ErrorCode::NONE);
  EXPECT_EQ(broker.groups().describe(kGroup, false)->group.error_message, "Group app is not a streams group.");
  a.beat(broker);
  broker.restart();
  EXPECT_EQ(broker.machine().list().size(), 1U);
  EXPECT_EQ(broker.machine().type_of(kGroup), GroupType::streams);
  EXPECT_NE(broker.machine().offsets().stable().find(kGroup, "input", 0), nullptr);
}

TEST_F(StreamsGroupTest, OnlyAnEmptyGroupIsDeleted) {
  a.beat(broker);
  EXPECT_EQ(delete_group(), ErrorCode::NON_EMPTY_GROUP);
  a.leave(broker);
  EXPECT_EQ(delete_group(), ErrorCode::NONE);
  broker.restart();
  EXPECT_TRUE(broker.machine().list().empty());
}

TEST_F(StreamsGroupTest, DescriptionHasPartitionCountsTasksAndOffsets) {
  a.beat(broker);
  Request request = a.request();
  request.task_offsets.emplace().push_back({"0", 1, 42});
  a.send(broker, request);
  const auto reply = broker.groups().describe(kGroup, true);
  EXPECT_EQ(reply->group.topology->subtopologies->at(0).state_changelog_topics.at(0).partitions, 4);
  EXPECT_EQ(reply->group.members.at(0).target_assignment.active_tasks.at(0).partitions, (std::vector{0, 1, 2, 3}));
  EXPECT_EQ(reply->group.members.at(0).task_offsets.at(0).offset, 42);
  EXPECT_EQ(reply->group.topology_description_status, 1);
}

class ConfiguredStreamsGroupTest : public StreamsGroupTest {
 protected:
  ConfiguredStreamsGroupTest()
      : StreamsGroupTest(
            {{"group.streams.max.size", "1"},
             {"group.streams.topology.description.plugin.class", std::string(kInMemoryTopologyDescriptions)}}) {}

  ErrorCode push(std::int8_t node_type, std::size_t bytes = 100) {
    wire::StreamsGroupTopologyDescriptionUpdateRequest request;
    request.group_id = kGroup;
    request.member_id = "a";
    request.topology_description.subtopologies.emplace_back().nodes.push_back(
        {"source", node_type, {"input", "input"}});
    Effects effects;
    const MaybeRefusal refusal = broker.groups().update_description(request, bytes, effects);
    broker.append(effects);
    return refusal ? refusal->code : ErrorCode::NONE;
  }

  bool is_asked() { return a.beat(broker)->response.topology_description_required; }
};

TEST_F(ConfiguredStreamsGroupTest, FullGroupRefusesNewMembers) {
  a.beat(broker);
  EXPECT_EQ(error_of(b.beat(broker)), ErrorCode::GROUP_MAX_SIZE_REACHED);
  EXPECT_EQ(error_of(TestMember("a").beat(broker)), ErrorCode::NONE);
}

TEST_F(ConfiguredStreamsGroupTest, DescriptionIsRequestedAgainIfTheLogHasRefusedItsRecord) {
  EXPECT_TRUE(is_asked());
  broker.refuses_appends = true;
  push(1);
  broker.refuses_appends = false;
  EXPECT_EQ(broker.groups().describe(kGroup, true)->description, nullptr);
  broker.advance(30s);
  EXPECT_TRUE(is_asked());
}

// KIP-1331: the broker asks one member for the description, and asks again after a back-off until it has it.
TEST_F(ConfiguredStreamsGroupTest, DescriptionIsRequestedUntilItIsStored) {
  EXPECT_TRUE(is_asked());
  EXPECT_FALSE(is_asked());
  broker.advance(30s);
  EXPECT_TRUE(is_asked());
  EXPECT_EQ(push(4), ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(push(1), ErrorCode::NONE);
  const auto reply = broker.groups().describe(kGroup, true);
  EXPECT_EQ(reply->group.topology_description->subtopologies.at(0).nodes.at(0).source_topics.size(), 1U);
  for (int step = 0; step < 3; ++step) {
    broker.advance(30s);
    EXPECT_FALSE(is_asked());
  }
  broker.restart();
  EXPECT_TRUE(is_asked());
}

TEST_F(ConfiguredStreamsGroupTest, DescriptionThatIsTooLargeIsNotRequestedAgain) {
  a.beat(broker);
  EXPECT_EQ(push(1, kDescriptionBytesMax + 1), ErrorCode::STREAMS_TOPOLOGY_DESCRIPTION_UPDATE_FAILED);
  broker.restart();
  EXPECT_FALSE(is_asked());
}

// Subtopology 0 reads `left` and writes `moved`.  Subtopology 1 joins `moved` with `right`, and has a store.
class ConfiguredTopologyTest : public ::testing::Test {
 protected:
  ConfiguredTopologyTest() {
    requested.subtopologies.push_back({"0", {"left"}, {}, {}, {"moved"}});
    requested.subtopologies.push_back({"1", {"right"}, {}, {{"store"}}, {}, {{"moved"}}});
    topics.set("left", 6);
    topics.set("right", 3);
  }

  auto& join() { return requested.subtopologies[1]; }
  ConfiguredTopology configured() const { return configure(Topology::from_request(requested), *topics.image()); }

  RequestedTopology requested;
  TestTopics topics;
};

TEST_F(ConfiguredTopologyTest, InternalTopicsGetTheCountOfTheLargestInput) {
  EXPECT_EQ(configured().internal_partitions, (PartitionCounts{{"moved", 6}, {"store", 6}}));
}

TEST_F(ConfiguredTopologyTest, CopartitionedRepartitionTopicFollowsTheSourceTopic) {
  join().copartition_groups.push_back({{0}, {}, {0}});
  EXPECT_EQ(configured().internal_partitions, (PartitionCounts{{"moved", 3}, {"store", 3}}));
  join().repartition_source_topics[0].partitions = 5;
  EXPECT_EQ(configured().problem->detail,
            "Number of partitions [5] of repartition topic [moved] doesn't match number of partitions [3] of the "
            "source topic.");
}

TEST_F(ConfiguredTopologyTest, CopartitionedSourcesMustHaveTheSameCount) {
  join().source_topics.emplace_back("left");
  join().copartition_groups.push_back({{0, 1}});
  EXPECT_EQ(configured().problem->detail,
            "Following topics do not have the same number of partitions: [{left=6, right=3}]");
}

TEST_F(ConfiguredTopologyTest, ExistingInternalTopicMustHaveTheRightCount) {
  topics.set("store", 2);
  EXPECT_EQ(configured().problem->detail,
            "Existing topic store has different number of partitions: expected 6, found 2");
  EXPECT_TRUE(configured().missing_topics.empty());
}

TEST_F(ConfiguredTopologyTest, InvalidTopologiesAreRefused) {
  const RequestedTopology valid = requested;
  const auto expect_refusal = [&](std::string_view words) {
    EXPECT_NE(configured().refusal.value_or(ApiError{}).message.value_or("").find(words), std::string::npos) << words;
    requested = valid;
  };
  requested.subtopologies[0].repartition_sink_topics.clear();
  expect_refusal("never used as a sink");
  requested.subtopologies[0] = {"0", {}, {}, {}, {"moved"}, {{"moved"}}};
  expect_refusal("loops");
  requested.subtopologies.push_back({"2"});
  expect_refusal("No source topics");
  join().copartition_groups.push_back({{1}});
  expect_refusal("does not read");
  join().subtopology_id = "0";
  expect_refusal("twice");
  join().repartition_source_topics[0].partitions = -1;
  expect_refusal("negative partition count");
  join().repartition_source_topics[0].partitions = INT32_MAX;
  expect_refusal("input partitions");
}

TEST_F(ConfiguredTopologyTest, SizeIsLimited) {
  EXPECT_FALSE(check_size(requested));
  const RequestedTopology valid = requested;
  const auto expect_refusal = [&] { EXPECT_TRUE(check_size(std::exchange(requested, valid))); };
  requested.subtopologies.resize(kSubtopologiesMax + 1);
  expect_refusal();
  join().source_topics.resize(kTopologyTopicsMax);
  expect_refusal();
  join().state_changelog_topics[0].topic_configs.resize(kTopologyConfigsMax + 1);
  expect_refusal();
  const std::string long_id(kSubtopologyIdBytesMax + 1, 'x');
  join().subtopology_id = long_id;
  expect_refusal();
}

TEST(HeartbeatChecks, RefuseIncompleteAndOversizedRequests) {
  const TestMember member("a");
  Request request = member.request();
  const auto expect_refusal = [&](std::string_view words) {
    const MaybeRefusal refusal = check_heartbeat(std::exchange(request, member.request()));
    EXPECT_NE(refusal.value_or(ApiError{}).message.value_or("").find(words), std::string::npos) << words;
  };
  request.member_id = " ";
  expect_refusal("MemberId");
  request.topology.reset();
  expect_refusal("Topology must be non-null");
  request.member_epoch = 1;
  expect_refusal("Topology can only be provided");
  request.member_epoch = kStaticLeaveEpoch;
  expect_refusal("InstanceId can't be null");
  request.topology->subtopologies[0].source_topic_regex = {"a.*"};
  expect_refusal("Regular expressions");
  request.topology->subtopologies[0].state_changelog_topics[0].partitions = 1;
  expect_refusal("undefined partition count");
  request.client_tags.emplace(kClientTagsMax + 1);
  expect_refusal("client tags");
  request.task_offsets.emplace(kInputPartitionsMax + 1);
  expect_refusal("A list may have at most");
}

}  // namespace
}  // namespace muir::server::streams
