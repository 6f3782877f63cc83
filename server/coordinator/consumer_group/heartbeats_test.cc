#include <gtest/gtest.h>

#include "server/coordinator/consumer_group/consumer_record.h"
#include "server/coordinator/consumer_group/consumer_testing.h"
#include "wire/schema/consumer_group_current_member_assignment_value.h"

// Transcripts of the consumer protocol.  A response reads `epoch` or `epoch: partitions`.
namespace muir::server::consumer {
namespace {

using namespace std::chrono_literals;
using wire::ErrorCode;

// A cluster with the topics `a`, of four partitions, and `b`, of two.
struct HeartbeatHarness : ConsumerTestHarness {
  explicit HeartbeatHarness(ConfigMap overrides = {}) : ConsumerTestHarness(std::move(overrides)) {
    set_topic("a", 4);
    set_topic("b", 2);
  }

  std::string join(std::string_view id, std::vector<std::string_view> topics = {"a"}) {
    return say(first_request(id, std::move(topics)));
  }

  static HeartbeatRequest as_instance(HeartbeatRequest request, std::string_view instance = "i") {
    request.instance_id = instance;
    return request;
  }

  static HeartbeatRequest by_regex(std::string_view id, std::string_view regex) {
    HeartbeatRequest request = first_request(id, {});
    request.subscribed_topic_regex = regex;
    return request;
  }

  // Leaves `x` with a0 and a1 in epoch 2.  It has to revoke a2 and a3, for which `y` waits in epoch 3.
  void begin_handover() {
    EXPECT_EQ(join("x"), "2: a0 a1 a2 a3");
    EXPECT_EQ(join("y"), "3: ");
    EXPECT_EQ(beat("x", 2), "2: a0 a1");
  }

  // Returns the types of the records since `from`, with `-` before a tombstone.
  std::string types_since(std::size_t from) const {
    std::string types;
    for (std::size_t i = from; i < log.size(); ++i) {
      types += (log[i].record.value ? " " : " -") + std::to_string(static_cast<int>(log[i].record.key[1]));
    }
    return types.substr(types.empty() ? 0 : 1);
  }

  ErrorCode commit_as(std::string_view id, std::int32_t epoch, std::string_view text) {
    return commit(commit_of(id, epoch, text)).error;
  }
};

TEST(Join, CreatesTheGroupAndAssignsAllPartitionsAtOnce) {
  HeartbeatHarness harness;
  EXPECT_EQ(harness.join("x", {"b", "missing", "a", "b"}), "2: a0 a1 a2 a3 b0 b1");
  EXPECT_EQ(harness.types_since(0), "5 3 7 6 8");
  EXPECT_EQ(harness.consumer_group().state(), "Stable");
  EXPECT_EQ(harness.machine().list().front().type, GroupType::consumer);
}

TEST(Join, GetsAnIdFromTheCoordinatorOnlyInVersion0) {
  HeartbeatHarness harness;
  EXPECT_EQ(harness.join(""), "INVALID_REQUEST");
  harness.version = 0;
  EXPECT_EQ(harness.send(HeartbeatHarness::first_request("")).member_id.size(), 22);
}

TEST(Join, RefusesIncompleteAndOversizedRequests) {
  HeartbeatHarness harness;
  const auto why = [&](const std::function<void(HeartbeatRequest&)>& change) {
    HeartbeatRequest request = HeartbeatHarness::first_request("x");
    change(request);
    return harness.send(request).refusal.value_or(ApiError()).message.value_or("");
  };
  EXPECT_EQ(why([](auto& r) { r.group_id = " "; }), "GroupId can't be empty.");
  EXPECT_EQ(why([](auto& r) { r.instance_id = ""; }), "InstanceId can't be empty.");
  EXPECT_EQ(why([](auto& r) { r.rack_id = ""; }), "RackId can't be empty.");
  EXPECT_EQ(why([](auto& r) { r.rebalance_timeout_ms = -1; }), "RebalanceTimeoutMs must be provided in first request.");
  EXPECT_EQ(why([](auto& r) { r.topic_partitions.reset(); }), "TopicPartitions must be empty when (re-)joining.");
  EXPECT_TRUE(why([](auto& r) { r.subscribed_topic_names.reset(); }).starts_with("Either SubscribedTopicNames"));
  EXPECT_EQ(why([](auto& r) { r.member_epoch = -2; }), "InstanceId can't be null.");
  EXPECT_EQ(why([](auto& r) { r.member_epoch = -3; }), "MemberEpoch is invalid.");
  EXPECT_EQ(why([](auto& r) { r.server_assignor = "sticky"; }),
            "ServerAssignor sticky is not supported. Supported assignors: uniform, range.");
  EXPECT_EQ(why([](auto& r) { r.subscribed_topic_names->resize(kSubscribedTopicsMax + 1); }),
            "SubscribedTopicNames has too many topics.");
  EXPECT_EQ(why([](auto& r) {
              r.member_epoch = 1;
              r.topic_partitions->emplace_back().partitions.resize(kReportedPartitionsMax + 1);
            }),
            "TopicPartitions has too many partitions.");
  EXPECT_TRUE(harness.log.empty());
}

TEST(Join, IsRefusedByAFullGroupUnlessTheMemberBelongsToIt) {
  HeartbeatHarness harness(ConfigMap{{"group.consumer.max.size", "1"}});
  harness.join("x");
  EXPECT_EQ(harness.join("y"), "GROUP_MAX_SIZE_REACHED");
  EXPECT_EQ(harness.join("x"), "2: a0 a1 a2 a3");
}

TEST(Heartbeat, NeedsAKnownGroupAndMember) {
  HeartbeatHarness harness;
  EXPECT_EQ(harness.beat("x", 1), "GROUP_ID_NOT_FOUND");
  EXPECT_EQ(harness.beat("x", kLeaveEpoch), "GROUP_ID_NOT_FOUND");
  harness.join("x");
  EXPECT_EQ(harness.beat("y", 2), "UNKNOWN_MEMBER_ID");
  EXPECT_EQ(harness.beat("y", kLeaveEpoch), "UNKNOWN_MEMBER_ID");
}

TEST(Heartbeat, WritesNothingIfNothingChangesAndRepeatsTheAssignmentOnlyForAFullRequest) {
  HeartbeatHarness harness;
  harness.join("x");
  harness.set_topic("other", 1);
  const std::size_t written = harness.log.size();
  EXPECT_EQ(harness.beat("x", 2), "2");
  HeartbeatRequest full = HeartbeatHarness::first_request("x");
  full.member_epoch = 2;
  EXPECT_EQ(harness.say(full), "2: a0 a1 a2 a3");
  EXPECT_EQ(harness.log.size(), written);
}

TEST(Heartbeat, StoresARackWithoutARebalance) {
  HeartbeatHarness harness;
  harness.join("x");
  HeartbeatRequest request = HeartbeatHarness::request("x", 2);
  request.rack_id = "north";
  EXPECT_EQ(harness.say(request), "2");
  EXPECT_EQ(harness.member_of("x").metadata.rack_id, "north");
}

// KIP-848: a partition goes to its new owner only after the old one has confirmed the revocation.
TEST(Reconciliation, HandsAPartitionOverAfterItsRevocation) {
  HeartbeatHarness harness;
  harness.begin_handover();
  EXPECT_EQ(harness.beat("x", 2, "a0 a1 a3"), "2");
  EXPECT_EQ(harness.beat("y", 3), "3");
  EXPECT_EQ(harness.beat("x", 2, "a0 a1"), "3");
  EXPECT_EQ(harness.consumer_group().state(), "Reconciling");
  EXPECT_EQ(harness.beat("y", 3), "3: a2 a3");
  EXPECT_EQ(harness.consumer_group().state(), "Stable");
}

// KIP-848: the previous epoch is accepted if the response was lost, and the member owns nothing that it has lost.
TEST(Reconciliation, FencesEveryEpochButThePresentAndThePreviousOne) {
  HeartbeatHarness harness;
  harness.begin_handover();
  harness.beat("x", 2, "a0 a1");
  EXPECT_EQ(harness.beat("x", 2, "a0 a1"), "3");
  EXPECT_EQ(harness.beat("x", 2, "a0 a2"), "FENCED_MEMBER_EPOCH");
  EXPECT_EQ(harness.beat("x", 2), "FENCED_MEMBER_EPOCH");
  EXPECT_EQ(harness.beat("x", 1, ""), "FENCED_MEMBER_EPOCH");
  EXPECT_EQ(harness.beat("x", 4, "a0 a1"), "FENCED_MEMBER_EPOCH");
  EXPECT_EQ(harness.join("x"), "3: a0 a1");
}

TEST(Reconciliation, ReturnsAPartitionToAMemberThatHasJustRevokedIt) {
  HeartbeatHarness harness;
  harness.begin_handover();
  EXPECT_EQ(harness.beat("y", kLeaveEpoch), "-1");
  EXPECT_EQ(harness.beat("x", 2, "a0 a1"), "4: a0 a1 a2 a3");
}

TEST(Reconciliation, RemovesAMemberThatDoesNotRevokeInTimeEvenAfterALoad) {
  HeartbeatHarness harness;
  harness.begin_handover();
  harness.start();
  harness.advance(19'999ms);
  EXPECT_EQ(harness.beat("x", 2), "2");
  harness.advance(1ms);
  EXPECT_EQ(harness.beat("x", 2), "UNKNOWN_MEMBER_ID");
  EXPECT_EQ(harness.beat("y", 3), "4: a0 a1 a2 a3");
}

TEST(Reconciliation, FollowsAddedPartitionsAndRecreatedTopics) {
  HeartbeatHarness harness;
  harness.join("x", {"b"});
  harness.set_topic("b", 3);
  EXPECT_EQ(harness.beat("x", 2), "3: b0 b1 b2");
  harness.delete_topic("b");
  harness.set_topic("b", 1);
  EXPECT_EQ(harness.beat("x", 3), "3: ");
  EXPECT_EQ(harness.beat("x", 3, ""), "4: b0");
}

// KIP-1263: a group gets at most one target assignment in each interval.
TEST(AssignmentInterval, DelaysTheNextTargetButNotTheRevocationOfUnsubscribedTopics) {
  HeartbeatHarness harness;
  harness.set_group_config("consumer.assignment.interval.ms", "1000");
  EXPECT_EQ(harness.join("x", {"a", "b"}), "2: a0 a1 a2 a3 b0 b1");
  HeartbeatRequest fewer = HeartbeatHarness::request("x", 2);
  fewer.subscribed_topic_names = {"a"};
  EXPECT_EQ(harness.say(fewer), "2: a0 a1 a2 a3");
  EXPECT_EQ(harness.join("y", {"b"}), "2: ");
  harness.advance(999ms);
  EXPECT_EQ(harness.beat("x", 2, "a0 a1 a2 a3"), "2");
  EXPECT_EQ(harness.consumer_group().state(), "Assigning");
  harness.advance(1ms);
  EXPECT_EQ(harness.beat("y", 2), "4: b0 b1");
}

TEST(AssignmentInterval, DoesNotDelayTheFirstMemberOfAnEmptyGroup) {
  HeartbeatHarness harness(ConfigMap{{"group.consumer.assignment.interval.ms", "1000"}});
  harness.join("x");
  const std::size_t written = harness.log.size();
  harness.beat("x", kLeaveEpoch);
  EXPECT_EQ(harness.types_since(written), "-8 -7 -5 3 6");
  EXPECT_EQ(harness.join("y"), "4: a0 a1 a2 a3");
}

TEST(Assignor, IsTheOneThatMostMembersRequest) {
  HeartbeatHarness harness;
  harness.join("x", {"a", "b"});
  harness.join("y", {"a", "b"});
  EXPECT_EQ(harness.text_of(*harness.member_of("y").target), "a3 b0 b1");
  HeartbeatRequest request = HeartbeatHarness::request("y", 3);
  request.server_assignor = "range";
  EXPECT_EQ(harness.say(request), "4");
  EXPECT_EQ(harness.text_of(*harness.member_of("y").target), "a2 a3 b1");
}

TEST(Assignor, RangeOrdersStaticMembersByTheirInstances) {
  HeartbeatHarness harness(
      ConfigMap{{"group.consumer.assignors", "org.apache.kafka.coordinator.group.assignor.RangeAssignor"}});
  harness.join("w");
  harness.send(HeartbeatHarness::as_instance(HeartbeatHarness::first_request("x"), "second"));
  harness.send(HeartbeatHarness::as_instance(HeartbeatHarness::first_request("y"), "first"));
  EXPECT_EQ(harness.text_of(*harness.member_of("y").target), "a0 a1");
  EXPECT_EQ(harness.text_of(*harness.member_of("x").target), "a2");
}

TEST(Session, LastsAsLongAsTheGroupsConfigurationSays) {
  HeartbeatHarness harness;
  harness.set_group_config("consumer.session.timeout.ms", "50000");
  harness.set_group_config("consumer.heartbeat.interval.ms", "7000");
  EXPECT_EQ(harness.send(HeartbeatHarness::first_request("x")).heartbeat_interval, 7s);
  harness.advance(49'999ms);
  EXPECT_EQ(harness.beat("x", 2), "2");
  harness.advance(50s);
  EXPECT_EQ(harness.consumer_group().state(), "Empty");
}

TEST(Session, EndsLaterIfTheRecordsAreNotWritten) {
  HeartbeatHarness harness;
  harness.join("x");
  harness.append_failure = ErrorCode::COORDINATOR_NOT_AVAILABLE;
  harness.advance(50s);
  EXPECT_EQ(harness.consumer_group().state(), "Stable");
  harness.append_failure.reset();
  harness.advance(1s);
  EXPECT_EQ(harness.consumer_group().state(), "Empty");
}

// KIP-848: a static member that leaves with epoch -2 gets its partitions back without a rebalance.
TEST(StaticMember, TakesOverTheInstanceOnlyAfterItWasReleased) {
  HeartbeatHarness harness;
  const auto say = [&](const HeartbeatRequest& request) { return harness.say(HeartbeatHarness::as_instance(request)); };
  EXPECT_EQ(say(HeartbeatHarness::first_request("x")), "2: a0 a1 a2 a3");
  EXPECT_EQ(say(HeartbeatHarness::first_request("y")), "UNRELEASED_INSTANCE_ID");
  EXPECT_EQ(say(HeartbeatHarness::request("x", kStaticLeaveEpoch)), "-2");
  const std::size_t written = harness.log.size();
  EXPECT_EQ(say(HeartbeatHarness::first_request("y")), "2: a0 a1 a2 a3");
  EXPECT_EQ(harness.types_since(written), "-8 -7 -5 5 7 8 8");
  EXPECT_EQ(say(HeartbeatHarness::request("x", 2)), "FENCED_INSTANCE_ID");
  EXPECT_EQ(say(HeartbeatHarness::request("x", kLeaveEpoch)), "FENCED_INSTANCE_ID");
  EXPECT_EQ(harness.say(HeartbeatHarness::as_instance(HeartbeatHarness::request("y", 2), "other")),
            "UNKNOWN_MEMBER_ID");
  EXPECT_EQ(say(HeartbeatHarness::request("y", kLeaveEpoch)), "-1");
  EXPECT_EQ(harness.consumer_group().state(), "Empty");
}

TEST(StaticMember, KeepsItsPartitionsUntilItsSessionEnds) {
  HeartbeatHarness harness;
  harness.send(HeartbeatHarness::as_instance(HeartbeatHarness::first_request("x")));
  harness.send(HeartbeatHarness::as_instance(HeartbeatHarness::request("x", kStaticLeaveEpoch)));
  EXPECT_EQ(harness.say(HeartbeatHarness::as_instance(HeartbeatHarness::first_request("x"))), "2: a0 a1 a2 a3");
  harness.send(HeartbeatHarness::as_instance(HeartbeatHarness::request("x", kStaticLeaveEpoch)));
  harness.advance(44s);
  EXPECT_EQ(harness.join("y"), "3: ");
  EXPECT_EQ(harness.say(HeartbeatHarness::as_instance(HeartbeatHarness::first_request("y"))), "UNRELEASED_INSTANCE_ID");
  harness.advance(1s);
  EXPECT_EQ(harness.beat("y", 3), "4: a0 a1 a2 a3");
}

TEST(Regex, MatchesWholeNamesAndBeginsAnEpochWhenItIsResolved) {
  HeartbeatHarness harness;
  harness.set_topic("bb", 1);
  EXPECT_EQ(harness.say(HeartbeatHarness::by_regex("x", "b")), "1: ");
  EXPECT_EQ(harness.beat("x", 1), "2: b0 b1");
  EXPECT_EQ(harness.say(HeartbeatHarness::by_regex("y", "b")), "3: ");
}

TEST(Regex, IsResolvedWithTheRightsOfItsOwnMember) {
  HeartbeatHarness harness;
  harness.send(HeartbeatHarness::by_regex("x", "[ab]"), "a");
  harness.send(HeartbeatHarness::by_regex("y", "a|b"), "b");
  EXPECT_EQ(harness.beat("x", 1), "3: b0 b1");
  EXPECT_EQ(harness.text_of(*harness.member_of("y").target), "a0 a1 a2 a3");
}

TEST(Regex, NoticesNewTopicsAfterTenSecondsAndNewRightsAfterTheRefreshInterval) {
  HeartbeatHarness harness(ConfigMap{{"group.consumer.regex.refresh.interval.ms", "30000"}});
  harness.send(HeartbeatHarness::by_regex("x", "[bc]"));
  harness.set_topic("c", 1);
  harness.advance(10s);
  EXPECT_FALSE(harness.send(HeartbeatHarness::request("x", 1)).lookup);
  harness.advance(1ms);
  EXPECT_EQ(harness.beat("x", 2), "2");
  EXPECT_EQ(harness.beat("x", 2), "3: b0 b1 c0");
  harness.advance(30s);
  EXPECT_FALSE(harness.send(HeartbeatHarness::request("x", 3), "b").lookup);
  harness.advance(1ms);
  harness.send(HeartbeatHarness::request("x", 3), "b");
  EXPECT_EQ(harness.beat("x", 3), "3: c0");
}

TEST(Regex, IsResolvedAgainIfItsTimestampIsInTheFuture) {
  HeartbeatHarness harness;
  harness.send(HeartbeatHarness::by_regex("x", "[bc]"));
  harness.set_topic("c", 1);
  harness.advance(-1ms);
  EXPECT_TRUE(harness.send(HeartbeatHarness::request("x", 1)).lookup);
}

TEST(Regex, GivesThePartitionsOfAMemberToOthersIfItsNewPatternMatchesNothing) {
  HeartbeatHarness harness;
  harness.join("x");
  harness.send(HeartbeatHarness::by_regex("y", "a"));
  harness.beat("x", 2, "");
  EXPECT_EQ(harness.text_of(*harness.member_of("y").target), "a2 a3");
  harness.send(HeartbeatHarness::by_regex("y", "nothing"));
  EXPECT_EQ(harness.beat("x", 3), "4: a0 a1 a2 a3");
}

TEST(Regex, IsDeletedWithItsLastMember) {
  HeartbeatHarness harness;
  harness.send(HeartbeatHarness::by_regex("x", "a"));
  harness.send(HeartbeatHarness::by_regex("y", "a"));
  harness.beat("x", kLeaveEpoch);
  EXPECT_EQ(harness.consumer_group().resolved_regexes().size(), 1);
  harness.send(HeartbeatHarness::by_regex("y", ""));
  EXPECT_TRUE(harness.consumer_group().resolved_regexes().empty());
  EXPECT_TRUE(harness.consumer_group().topics().empty());
}

TEST(Regex, IsRefusedIfRe2DoesNotCompileIt) {
  HeartbeatHarness harness;
  EXPECT_EQ(harness.send(HeartbeatHarness::by_regex("x", "(a")).refusal->message,
            "SubscribedTopicRegex `(a` is not a valid regular expression: missing closing ).");
  EXPECT_EQ(harness.say(HeartbeatHarness::by_regex("x", "(a)\\1")), "INVALID_REGULAR_EXPRESSION");
  EXPECT_TRUE(harness.log.empty());
  std::string large;
  for (int i = 0; i < 100; ++i) large += "[a-z]{1000}";
  EXPECT_EQ(TopicRegex(large).error(), "expression too large");
  EXPECT_FALSE(TopicRegex("(a*)*b").matches(std::string(249, 'a')));
}

// KIP-1251: a commit is valid if the member has owned its partitions since the epoch of the commit.
TEST(OffsetCommit, AcceptsAnOlderEpochForPartitionsThatTheMemberOwnedThen) {
  HeartbeatHarness harness;
  harness.begin_handover();
  EXPECT_EQ(harness.commit_as("x", 2, "a3"), ErrorCode::NONE);
  harness.beat("x", 2, "a0 a1");
  harness.beat("y", 3);
  EXPECT_EQ(harness.commit_as("x", 2, "a0 a1"), ErrorCode::NONE);
  EXPECT_EQ(harness.commit_as("x", 2, "a0 a3"), ErrorCode::STALE_MEMBER_EPOCH);
  EXPECT_EQ(harness.commit_as("x", 1, "a0"), ErrorCode::STALE_MEMBER_EPOCH);
  EXPECT_EQ(harness.commit_as("x", 4, "a0"), ErrorCode::STALE_MEMBER_EPOCH);
  EXPECT_EQ(harness.commit_as("y", 2, "a3"), ErrorCode::STALE_MEMBER_EPOCH);
}

TEST(OffsetCommit, NeedsAMemberAndVersion9UnlessTheGroupIsEmpty) {
  HeartbeatHarness harness;
  harness.join("x");
  EXPECT_EQ(harness.commit_as("", -1, "a0"), ErrorCode::UNKNOWN_MEMBER_ID);
  CommitCommand old = harness.commit_of("x", 2, "a0");
  old.version = 8;
  EXPECT_EQ(harness.commit(old).error, ErrorCode::UNSUPPORTED_VERSION);
  harness.beat("x", kLeaveEpoch);
  EXPECT_EQ(harness.commit_as("", -1, "a0"), ErrorCode::NONE);
  EXPECT_EQ(harness.machine().list().size(), 1);
}

// KIP-1319: TxnOffsetCommit has STALE_MEMBER_EPOCH since version 6.
TEST(TxnOffsetCommit, GetsAnErrorThatItsVersionHas) {
  HeartbeatHarness harness;
  harness.join("x");
  const auto commit = [&](std::string_view id, std::int32_t epoch, std::int16_t version) {
    CommitCommand command = harness.commit_of(id, epoch, "a0");
    command.is_transactional = true;
    command.version = version;
    return harness.commit(command).error;
  };
  EXPECT_EQ(commit("", -1, 0), ErrorCode::NONE);
  EXPECT_EQ(commit("x", 2, 3), ErrorCode::NONE);
  EXPECT_EQ(commit("x", 1, 5), ErrorCode::ILLEGAL_GENERATION);
  EXPECT_EQ(commit("x", 1, 6), ErrorCode::STALE_MEMBER_EPOCH);
}

TEST(OffsetFetch, ChecksTheEpochOfAMemberThatNamesItself) {
  HeartbeatHarness harness;
  harness.join("x");
  const auto fetch = [&](std::optional<std::string> id, std::int32_t epoch) {
    return harness.machine().fetch_offsets({HeartbeatHarness::kGroup, std::nullopt, false, std::move(id), epoch}).error;
  };
  EXPECT_EQ(fetch(std::nullopt, -1), ErrorCode::NONE);
  EXPECT_EQ(fetch("x", 2), ErrorCode::NONE);
  EXPECT_EQ(fetch("x", 1), ErrorCode::STALE_MEMBER_EPOCH);
  EXPECT_EQ(fetch("y", 2), ErrorCode::UNKNOWN_MEMBER_ID);
  EXPECT_EQ(fetch(std::nullopt, 2), ErrorCode::UNKNOWN_MEMBER_ID);
}

TEST(Deletion, SparesSubscribedTopicsAndGroupsWithMembers) {
  HeartbeatHarness harness;
  harness.send(HeartbeatHarness::by_regex("x", "a"));
  harness.commit_as("x", 1, "a0 b0");
  harness.run([&](Moment, Effects& effects) {
    const PartitionCodes codes =
        harness.machine().delete_offsets(HeartbeatHarness::kGroup, {{"a", {0}}, {"b", {0}}}, effects);
    EXPECT_EQ(codes.topics[0][0], ErrorCode::GROUP_SUBSCRIBED_TO_TOPIC);
    EXPECT_EQ(codes.topics[1][0], ErrorCode::NONE);
    EXPECT_EQ(harness.machine().delete_group(HeartbeatHarness::kGroup, effects), ErrorCode::NON_EMPTY_GROUP);
  });
  harness.beat("x", kLeaveEpoch);
  const std::size_t written = harness.log.size();
  harness.advance(harness.settings.offsets_retention + harness.settings.retention_check_interval);
  EXPECT_EQ(harness.types_since(written), "-1 -6 -4 -3");
  EXPECT_TRUE(harness.machine().list().empty());
}

TEST(Load, AcceptsTheRecordsOfOlderAndNewerBrokers) {
  HeartbeatHarness harness;
  harness.join("x");
  // The value has no epochs of partitions, and a state that does not exist yet.
  const wire::ConsumerGroupCurrentMemberAssignmentValue value{2, 0, 9, {{harness.id_of("a"), {1}}}};
  harness.log.back().record.value = encode_value(0, value);
  std::vector<CoordinatorRecord> records;
  RecordWriter(HeartbeatHarness::kGroup, records).write_tombstone(RecordType::partition_metadata);
  harness.log.push_back({kNoProducerId, {records[0].key, HeartbeatHarness::bytes_of("any")}});
  harness.start();
  EXPECT_EQ(harness.member_of("x").current.assigned.begin()->second, 2);
  EXPECT_EQ(harness.beat("x", 2, "a1"), "FENCED_MEMBER_EPOCH");
  const std::size_t written = harness.log.size();
  EXPECT_EQ(harness.join("x"), "2: a0 a1 a2 a3");
  EXPECT_EQ(harness.types_since(written), "-4 8");
}

TEST(Load, SkipsTruncatedRecords) {
  HeartbeatHarness harness;
  harness.send(HeartbeatHarness::by_regex("x", "a"));
  harness.beat("x", 1);
  for (const auto& entry : harness.log) {
    const ByteView key = entry.record.key, value = *entry.record.value;
    for (std::size_t size = 0; size < key.size(); ++size) EXPECT_FALSE(parse_record(key.first(size), value));
    for (std::size_t size = 0; size < value.size(); ++size) EXPECT_FALSE(parse_record(key, value.first(size)));
  }
}

TEST(LargeGroup, HasTenThousandMembersWhoseHeartbeatsWriteNothing) {
  constexpr int kMembers = 10'000;
  HeartbeatHarness harness(ConfigMap{{"group.consumer.assignment.interval.ms", "1000"}});
  harness.set_topic("large", 2 * kMembers);
  std::vector<std::string> ids;
  for (int i = 0; i < kMembers; ++i) {
    ASSERT_FALSE(harness.send(HeartbeatHarness::first_request(ids.emplace_back(std::to_string(i)), {"large"})).refusal);
  }
  harness.advance(1s);
  const auto beat = [&](const std::string& id) {
    const CurrentAssignment& current = harness.member_of(id).current;
    HeartbeatRequest request = HeartbeatHarness::request(id, current.epoch);
    request.topic_partitions = by_topic<ReportedTopic>(partitions_of(current.assigned));
    harness.send(request);
  };
  beat(ids[0]);
  EXPECT_FALSE(harness.was_atomic);
  for (const std::string& id : ids) beat(id);
  EXPECT_EQ(harness.consumer_group().state(), "Stable");
  const std::size_t written = harness.log.size();
  for (const std::string& id : ids) {
    beat(id);
    ASSERT_EQ(harness.member_of(id).current.assigned.size(), 2);
  }
  EXPECT_EQ(harness.log.size(), written);
  harness.beat(ids[7], kLeaveEpoch);
  harness.advance(1s);
  beat(ids[9]);
  EXPECT_EQ(harness.types_since(written), "-8 -7 -5 3 7 7 6 8");
}

}  // namespace
}  // namespace muir::server::consumer
