#include <gtest/gtest.h>

#include "server/coordinator/consumer_group/consumer_testing.h"

// Transcripts of groups whose members use both protocols (KIP-848, "Online Consumer Group Upgrade").
namespace muir::server::consumer {
namespace {

using namespace std::chrono_literals;
using wire::ErrorCode;

// A cluster with the topic `a`, of four partitions.
struct ClassicHarness : ConsumerTestHarness {
  explicit ClassicHarness(const std::string& policy = "bidirectional", GroupSettings classic = {})
      : ConsumerTestHarness({{"group.consumer.migration.policy", policy}}, classic) {
    set_topic("a", 4);
  }

  // Makes a classic group in generation 1, whose only member has this assignment.  Returns the member's id.
  std::string make_classic(const JoinCommand& command, SharedBytes assigned) {
    std::string id = come(command).first;
    advance(settings.initial_rebalance_delay);
    sync({.group_id = kGroup, .member_id = id, .generation_id = 1, .assignments = {{id, std::move(assigned)}}});
    return id;
  }
  std::string make_classic() { return make_classic(classic(""), assignment("a0 a1 a2 a3")); }

  std::int32_t rejoin(const std::string& id, std::string_view owned = "") {
    return (*join_any(classic(id, owned)))->generation_id;
  }

  SyncResult sync_as(const std::string& id, std::int32_t generation) {
    return **sync_any({.group_id = kGroup, .member_id = id, .generation_id = generation});
  }

  std::string why_no_upgrade() {
    const std::size_t written = log.size();
    const std::string message = send(first_request("x")).refusal->message.value();
    EXPECT_EQ(log.size(), written);
    return message.substr(message.find("because"));
  }

  bool is_classic() { return machine().type_of(kGroup) == GroupType::classic; }
};

TEST(Upgrade, KeepsTheGenerationAndThePartitionsOfClassicMembers) {
  ClassicHarness harness;
  const std::string old = harness.make_classic();
  EXPECT_EQ(harness.say(ClassicHarness::first_request("x")), "2: ");
  EXPECT_EQ(harness.machine().list().size(), 1);
  EXPECT_EQ(harness.member_of(old).metadata.rack_id, "rack");
  EXPECT_EQ(harness.commit(harness.commit_of(old, 1, "a3")).error, ErrorCode::NONE);
  EXPECT_EQ(harness.commit(harness.commit_of(old, 2, "a3")).error, ErrorCode::ILLEGAL_GENERATION);

  // An eager member revokes everything before it joins again.
  EXPECT_EQ(harness.heartbeat_any(old, 1), ErrorCode::REBALANCE_IN_PROGRESS);
  EXPECT_EQ(harness.rejoin(old), 2);
  EXPECT_EQ(*harness.sync_as(old, 2).assignment, *harness.assignment("a0 a1"));
  EXPECT_EQ(harness.beat("x", 2), "2: a2 a3");
  EXPECT_EQ(harness.heartbeat_any(old, 2), ErrorCode::NONE);
}

TEST(Upgrade, LetsACooperativeMemberRevokeBetweenTwoJoins) {
  ClassicHarness harness;
  const std::string old = harness.make_classic();
  harness.send(ClassicHarness::first_request("x"));
  EXPECT_EQ(harness.rejoin(old, "a0 a1 a2 a3"), 1);
  EXPECT_EQ(*harness.sync_as(old, 1).assignment, *harness.assignment("a0 a1"));
  EXPECT_EQ(harness.beat("x", 2), "2");
  EXPECT_EQ(harness.heartbeat_any(old, 1), ErrorCode::REBALANCE_IN_PROGRESS);
  EXPECT_EQ(harness.rejoin(old, "a0 a1"), 2);
  EXPECT_EQ(harness.beat("x", 2), "2: a2 a3");
}

TEST(Upgrade, EndsTheWaitingRequestsOfAFirstRebalance) {
  ClassicHarness harness;
  const auto [old, waiting] = harness.come(harness.classic(""));
  EXPECT_EQ(harness.say(ClassicHarness::first_request("x")), "2: a2 a3");
  EXPECT_EQ((*waiting)->error, ErrorCode::REBALANCE_IN_PROGRESS);
  EXPECT_EQ(harness.rejoin(old), 2);
}

TEST(Upgrade, ByAStaticMemberBeginsAnEpochOnlyIfAPartitionHasNoOwner) {
  for (const bool is_complete : {true, false}) {
    ClassicHarness harness;
    JoinCommand command = harness.classic("");
    command.group_instance_id = "i";
    harness.make_classic(command, harness.assignment(is_complete ? "a0 a1 a2 a3" : "a0"));
    HeartbeatRequest request = ClassicHarness::first_request("x");
    request.instance_id = "i";
    EXPECT_EQ(harness.say(request), is_complete ? "1: a0 a1 a2 a3" : "2: a0 a1 a2 a3");
  }
}

TEST(Upgrade, IsRefusedWithKafkasReason) {
  ClassicHarness disabled("downgrade");
  disabled.make_classic();
  EXPECT_EQ(disabled.why_no_upgrade(), "because online upgrade is disabled.");

  ClassicHarness connect;
  JoinCommand worker = ClassicHarness::member();
  worker.protocol_type = "connect";
  connect.make_classic(worker, share({}));
  EXPECT_EQ(connect.why_no_upgrade(), "because the group does not use the consumer embedded protocol.");

  ClassicHarness malformed;
  malformed.make_classic(ClassicHarness::member(), share(ClassicHarness::bytes_of("x")));
  EXPECT_EQ(malformed.why_no_upgrade(), "because the embedded consumer protocol is malformed.");

  ClassicHarness custom;
  const OwnedBytes data = ClassicHarness::bytes_of("data");
  custom.make_classic(ClassicHarness::member(),
                      share(encode_value(0, wire::ConsumerProtocolAssignment{.user_data = data})));
  EXPECT_TRUE(custom.why_no_upgrade().starts_with("because an unsupported custom assignor is in use."));
}

TEST(EmptyGroup, ChangesItsTypeUnderAnyPolicyAndKeepsItsOffsets) {
  ClassicHarness harness("disabled");
  harness.commit(harness.commit_of("", -1, "a0"));
  EXPECT_EQ(harness.say(ClassicHarness::first_request("x")), "2: a0 a1 a2 a3");
  EXPECT_EQ((*harness.join_any(harness.classic("")))->error, ErrorCode::INCONSISTENT_GROUP_PROTOCOL);
  harness.beat("x", kLeaveEpoch);
  EXPECT_EQ((*harness.join_any(harness.classic("unknown")))->error, ErrorCode::UNKNOWN_MEMBER_ID);
  EXPECT_FALSE(harness.is_classic());
  EXPECT_EQ((*harness.join_any(harness.classic("")))->error, ErrorCode::MEMBER_ID_REQUIRED);
  harness.start();
  EXPECT_TRUE(harness.is_classic());
  EXPECT_NE(harness.machine().offsets().stable().find(ClassicHarness::kGroup, "a", 0), nullptr);
}

TEST(ClassicMember, JoinsAConsumerGroupAndRejoinsWhenItsPartitionsAreFree) {
  ClassicHarness harness;
  harness.send(ClassicHarness::first_request("x"));
  const JoinResult first = **harness.join_any(harness.classic(""));
  EXPECT_EQ(first.error, ErrorCode::MEMBER_ID_REQUIRED);
  const JoinResult joined = **harness.join_any(harness.classic(first.member_id));
  EXPECT_EQ(std::tie(joined.generation_id, joined.leader, joined.protocol_name), std::tuple(3, "", "range"));
  EXPECT_EQ(*harness.sync_as(first.member_id, 3).assignment, *harness.assignment(""));
  harness.beat("x", 2);
  EXPECT_EQ(harness.heartbeat_any(first.member_id, 3), ErrorCode::NONE);
  harness.beat("x", 2, "a0 a1");
  EXPECT_EQ(harness.heartbeat_any(first.member_id, 3), ErrorCode::REBALANCE_IN_PROGRESS);
  harness.rejoin(first.member_id);
  EXPECT_EQ(*harness.sync_as(first.member_id, 3).assignment, *harness.assignment("a2 a3"));
}

TEST(ClassicMember, IsCheckedLikeAMemberOfAClassicGroup) {
  ClassicHarness harness;
  harness.send(ClassicHarness::first_request("x"));
  harness.rejoin("c");
  EXPECT_EQ((*harness.join_any(ClassicHarness::member("", {"sticky"})))->error, ErrorCode::INCONSISTENT_GROUP_PROTOCOL);
  JoinCommand malformed = ClassicHarness::member("d");
  malformed.protocols.front().metadata = share({});
  EXPECT_EQ((*harness.join_any(malformed))->error, ErrorCode::INCONSISTENT_GROUP_PROTOCOL);
  EXPECT_EQ((*harness.join_any(ClassicHarness::instance("i", "c")))->error, ErrorCode::UNKNOWN_MEMBER_ID);
  EXPECT_EQ(harness.heartbeat_any("x", 2), ErrorCode::UNKNOWN_MEMBER_ID);
  EXPECT_EQ(harness.heartbeat_any("c", 2), ErrorCode::ILLEGAL_GENERATION);
  EXPECT_EQ((*harness.sync_any({ClassicHarness::kGroup, "c", std::nullopt, 3, "consumer", "sticky"}))->error,
            ErrorCode::INCONSISTENT_GROUP_PROTOCOL);
  harness.send(ClassicHarness::first_request("y"));
  EXPECT_EQ(harness.sync_as("c", 3).error, ErrorCode::REBALANCE_IN_PROGRESS);
}

TEST(ClassicMember, IsRemovedIfItDoesNotSyncOrJoinAgainInTime) {
  for (const bool syncs : {false, true}) {
    ClassicHarness harness;
    harness.send(ClassicHarness::first_request("x"));
    JoinCommand command = harness.classic("c");
    command.rebalance_timeout = 5s;
    harness.join_any(command);
    if (syncs) {
      harness.sync_as("c", 3);
      harness.send(ClassicHarness::first_request("y"));
      harness.heartbeat_any("c", 3);
    }
    harness.advance(4'999ms);
    EXPECT_NE(harness.heartbeat_any("c", 3), ErrorCode::UNKNOWN_MEMBER_ID);
    harness.advance(1ms);
    EXPECT_EQ(harness.heartbeat_any("c", 3), ErrorCode::UNKNOWN_MEMBER_ID);
  }
}

TEST(ClassicMember, GetsAResponseAfterTheCommitOrWhenTheCoordinatorIsUnloaded) {
  ClassicHarness harness;
  harness.send(ClassicHarness::first_request("x"));
  harness.holds_commits = true;
  const auto failed = harness.join_any(harness.classic("c"));
  EXPECT_TRUE(failed->is_waiting());
  harness.release(ErrorCode::COORDINATOR_NOT_AVAILABLE);
  EXPECT_EQ((*failed)->error, ErrorCode::COORDINATOR_NOT_AVAILABLE);
  const auto unloaded = harness.join_any(harness.classic("c"));
  harness.unload();
  harness.release();
  EXPECT_EQ((*unloaded)->error, ErrorCode::NOT_COORDINATOR);
  EXPECT_EQ(unloaded->times, 1);
}

TEST(LeaveGroup, RemovesMembersOfEitherProtocolInOneEpoch) {
  ClassicHarness harness;
  HeartbeatRequest request = ClassicHarness::first_request("x");
  request.instance_id = "i";
  harness.send(request);
  harness.rejoin("c");
  const std::vector<ErrorCode> expected{ErrorCode::FENCED_INSTANCE_ID, ErrorCode::NONE, ErrorCode::NONE,
                                        ErrorCode::NONE, ErrorCode::UNKNOWN_MEMBER_ID};
  EXPECT_EQ(harness.leave_any({{"c", "i"}, {"", "i"}, {"c"}, {"c"}, {"d"}}), expected);
  EXPECT_EQ(harness.consumer_group().state(), "Empty");
  EXPECT_EQ(harness.consumer_group().group_epoch.epoch, 4);
}

TEST(Downgrade, BeginsAClassicRebalanceWhenTheLastNewMemberLeaves) {
  ClassicHarness harness;
  const std::string old = harness.make_classic();
  harness.send(ClassicHarness::first_request("x"));
  harness.rejoin(old);
  harness.append_failure = ErrorCode::COORDINATOR_NOT_AVAILABLE;
  harness.beat("x", kLeaveEpoch);
  EXPECT_EQ(harness.groups().find(ClassicHarness::kGroup), nullptr);
  harness.append_failure.reset();
  harness.beat("x", kLeaveEpoch);
  ASSERT_TRUE(harness.is_classic());
  EXPECT_EQ(harness.heartbeat_any(old, 2), ErrorCode::REBALANCE_IN_PROGRESS);
  EXPECT_EQ((*harness.join_any(harness.classic(old)))->leader, old);
  EXPECT_EQ(harness.group().generation_id(), 3);
}

TEST(Downgrade, DoesNotHappenWithTheDeletionOfAnotherGroupAfterTheLogHasRefusedIt) {
  ClassicHarness harness;
  HeartbeatRequest other = ClassicHarness::first_request("y");
  other.group_id = "other";
  harness.send(other);
  other.member_epoch = kLeaveEpoch;
  harness.send(other);
  harness.make_classic();
  harness.send(ClassicHarness::first_request("x"));
  harness.append_failure = ErrorCode::COORDINATOR_NOT_AVAILABLE;
  harness.beat("x", kLeaveEpoch);
  harness.append_failure.reset();
  harness.run([&](Moment, Effects& effects) { harness.machine().delete_group("other", effects); });
  ASSERT_EQ(harness.machine().list().size(), 1U);
  EXPECT_EQ(harness.consumer_group().members().size(), 2U);
}

TEST(Upgrade, LeavesAClassicRebalanceAloneIfTheLogRefusesIt) {
  ClassicHarness harness;
  const std::string old = harness.make_classic();
  JoinCommand second = harness.classic("");
  second.requires_known_member_id = false;
  const auto waiting = harness.join_any(second);
  harness.append_failure = ErrorCode::COORDINATOR_NOT_AVAILABLE;
  harness.send(ClassicHarness::first_request("x"));
  harness.append_failure.reset();
  EXPECT_TRUE(waiting->is_waiting());
  harness.join_any(harness.classic(old));
  ASSERT_FALSE(waiting->is_waiting());
  EXPECT_EQ((*waiting)->error, ErrorCode::NONE);
}

TEST(Downgrade, NeedsNoRebalanceWhenAStaticMemberChangesItsProtocol) {
  ClassicHarness harness;
  HeartbeatRequest request = ClassicHarness::first_request("x");
  request.instance_id = "i";
  harness.send(request);
  JoinCommand command = harness.classic("");
  command.group_instance_id = "i";
  const JoinResult joined = **harness.join_any(command);
  ASSERT_TRUE(harness.is_classic());
  EXPECT_EQ(*harness.sync_as(joined.member_id, joined.generation_id).assignment, *harness.assignment("a0 a1 a2 a3"));
  EXPECT_EQ(harness.heartbeat_any(joined.member_id, 2), ErrorCode::NONE);
  harness.start();
  EXPECT_EQ(harness.heartbeat_any(joined.member_id, 2), ErrorCode::NONE);
}

TEST(Downgrade, TheNextCoordinatorRepeatsAnUnfinishedRebalance) {
  ClassicHarness harness;
  const std::string old = harness.make_classic();
  harness.send(ClassicHarness::first_request("x"));
  harness.rejoin(old);
  harness.beat("x", kLeaveEpoch);
  harness.start();
  ASSERT_TRUE(harness.is_classic());
  EXPECT_EQ(harness.heartbeat_any(old, 2), ErrorCode::REBALANCE_IN_PROGRESS);
}

TEST(Downgrade, RebalancesIfAnotherMemberStillWaitsForPartitions) {
  ClassicHarness harness;
  HeartbeatRequest request = ClassicHarness::first_request("x");
  request.instance_id = "i";
  harness.send(request);
  const std::int32_t generation = harness.rejoin("c");
  ASSERT_EQ(harness.sync_as("c", generation).error, ErrorCode::NONE);
  ASSERT_EQ(harness.member_of("c").current.state, MemberState::unreleased);
  JoinCommand command = harness.classic("");
  command.group_instance_id = "i";
  harness.join_any(command);
  ASSERT_TRUE(harness.is_classic());
  EXPECT_EQ(harness.heartbeat_any("c", generation), ErrorCode::REBALANCE_IN_PROGRESS);
}

TEST(Downgrade, IsLeftOutIfThePolicyOrALimitForbidsIt) {
  const auto is_downgraded = [](ClassicHarness harness, std::size_t metadata_bytes) {
    harness.send(ClassicHarness::first_request("x"));
    for (const char* id : {"c", "d"}) {
      JoinCommand command = harness.classic(id);
      OwnedBytes padded = *command.protocols.front().metadata;
      padded.resize(metadata_bytes);
      command.protocols.front().metadata = share(padded);
      harness.join_any(command);
    }
    harness.beat("x", kLeaveEpoch);
    EXPECT_EQ(harness.beat("x", 2), harness.is_classic() ? "GROUP_ID_NOT_FOUND" : "UNKNOWN_MEMBER_ID");
    return harness.is_classic();
  };
  EXPECT_TRUE(is_downgraded(ClassicHarness("downgrade"), 100));
  EXPECT_FALSE(is_downgraded(ClassicHarness("upgrade"), 100));
  EXPECT_FALSE(is_downgraded(ClassicHarness("downgrade", {.group_max_size = 1}), 100));
  EXPECT_FALSE(is_downgraded(ClassicHarness("downgrade"), 500'000));
}

}  // namespace
}  // namespace muir::server::consumer
