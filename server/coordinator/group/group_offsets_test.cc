#include <limits>

#include <gtest/gtest.h>

#include "server/coordinator/group/group_testing.h"

// Tests committed offsets: who may commit, what is stored and for how long, and what is returned.
namespace muir::server {
namespace {

using std::chrono::milliseconds;
using wire::ErrorCode;
using Harness = GroupTestHarness;

constexpr milliseconds kWeek{7 * 24 * 3'600'000};
constexpr milliseconds kCheck{600'000};

CommitCommand commit_of(std::int64_t offset, std::string topic = "clicks", std::string metadata = "") {
  CommitCommand command;
  command.group_id = Harness::kGroup;
  command.topics = {{std::move(topic), Uuid(), {{0, offset, -1, std::move(metadata)}}}};
  return command;
}

CommitCommand commit_as(std::string_view member, std::int32_t generation, std::int16_t version = 9) {
  CommitCommand command = commit_of(5);
  command.member.member_id = member;
  command.generation_id = generation;
  command.knows_missing_groups = version >= 9;
  return command;
}

std::optional<std::int64_t> offset_in(Harness& harness, std::string_view topic = "clicks") {
  const auto* found = harness.machine().offsets().stable().find(Harness::kGroup, topic, 0);
  if (!found) return std::nullopt;
  return found->offset;
}

FetchedOffsets::Partition fetch(Harness& harness, bool require_stable, Uuid id = {}) {
  OffsetFetchCommand command;
  command.group_id = Harness::kGroup;
  command.topics = {{"clicks", id, {0}}};
  command.require_stable = require_stable;
  return harness.machine().fetch_offsets(command).topics.at(0).partitions.at(0);
}

TEST(OffsetCommit, CreatesASimpleGroupIfThereIsNone) {
  Harness harness;
  const auto codes = harness.commit(commit_of(5));
  EXPECT_EQ(codes.error, ErrorCode::NONE);
  EXPECT_EQ(codes.topics, (std::vector<std::vector<ErrorCode>>{{ErrorCode::NONE}}));
  EXPECT_EQ(offset_in(harness), 5);
  EXPECT_TRUE(harness.group().is_simple());
  EXPECT_EQ(harness.log.size(), 1U);
}

// Muir 0.1 stored names that are not UTF-8 as clients had sent them.  Requests contain them as Java decodes them.
TEST(OffsetCommit, IsReturnedForTheValidNameOfItsGroup) {
  Harness harness;
  wire::OffsetCommitValue value;
  value.offset = 42;
  value.metadata = "\xFF";
  harness.log.push_back({kNoProducerId, offset_commit_record("gr\xFCn", "clicks", 0, value), std::nullopt});
  harness.start();

  OffsetFetchCommand command;
  command.group_id = "gr\uFFFDn";
  command.topics = {{"clicks", Uuid(), {0}}};
  const auto fetched = harness.machine().fetch_offsets(command).topics.at(0).partitions.at(0);
  ASSERT_TRUE(fetched.committed);
  EXPECT_EQ(fetched.committed->offset, 42);
  EXPECT_EQ(fetched.committed->metadata, "\uFFFD");
}

TEST(OffsetCommit, RefusesAnUnknownGroupWithACodeThatTheVersionHas) {
  Harness harness;
  EXPECT_EQ(harness.commit(commit_as("m", 1, 9)).error, ErrorCode::GROUP_ID_NOT_FOUND);
  EXPECT_EQ(harness.commit(commit_as("m", 1, 8)).error, ErrorCode::ILLEGAL_GENERATION);
  EXPECT_TRUE(harness.log.empty());
}

TEST(OffsetCommit, RequiresAMemberOfTheCurrentGeneration) {
  Harness harness;
  const auto ids = harness.make_stable({Harness::instance("i-1")});
  EXPECT_EQ(harness.commit(commit_as(ids[0], 1)).error, ErrorCode::NONE);
  EXPECT_EQ(harness.commit(commit_as(ids[0], 0)).error, ErrorCode::ILLEGAL_GENERATION);
  EXPECT_EQ(harness.commit(commit_as(ids[0], -1)).error, ErrorCode::ILLEGAL_GENERATION);
  EXPECT_EQ(harness.commit(commit_as("unknown", 1)).error, ErrorCode::UNKNOWN_MEMBER_ID);
  EXPECT_EQ(harness.commit(commit_as("", -1)).error, ErrorCode::UNKNOWN_MEMBER_ID) << "the group is not empty";
  auto fenced = commit_as("unknown", 0);
  fenced.member.group_instance_id = "i-1";
  EXPECT_EQ(harness.commit(fenced).error, ErrorCode::FENCED_INSTANCE_ID);
}

TEST(OffsetCommit, IsRefusedWhileTheLeaderAssigns) {
  Harness harness;
  const auto id = harness.come().first;
  EXPECT_EQ(harness.commit(commit_as(id, 0)).error, ErrorCode::NONE) << "a member may commit while others join";
  harness.advance(milliseconds(3'000));
  EXPECT_EQ(harness.commit(commit_as(id, 1)).error, ErrorCode::REBALANCE_IN_PROGRESS);
}

TEST(OffsetCommit, RefusesAGenerationIfTheGroupIsEmpty) {
  Harness harness;
  const auto ids = harness.make_stable(1);
  harness.leave({{ids[0], std::nullopt}});
  EXPECT_EQ(harness.commit(commit_as(ids[0], 1)).error, ErrorCode::UNKNOWN_MEMBER_ID);
  EXPECT_EQ(harness.commit(commit_as("", -1)).error, ErrorCode::NONE);
  EXPECT_EQ(harness.commit(commit_as("unknown", -1)).error, ErrorCode::NONE)
      << "any client may commit to an empty group";
}

TEST(OffsetCommit, CountsAsAHeartbeat) {
  Harness harness;
  const auto ids = harness.make_stable(1);
  harness.advance(milliseconds(9'000));
  harness.commit(commit_as(ids[0], 1));
  harness.advance(milliseconds(9'000));
  EXPECT_TRUE(harness.group().has(ids[0]));
}

TEST(OffsetCommit, CountsMetadataInUtf16Units) {
  Harness harness;
  std::string longest;
  for (int i = 0; i < 2'048; ++i) longest += "\xf0\x9f\x98\x80";  // Two UTF-16 units each.
  auto command = commit_of(5, "clicks", longest);
  command.topics[0].partitions.push_back({1, 6, -1, longest + "a"});
  const auto codes = harness.commit(command);
  EXPECT_EQ(codes.topics[0], (std::vector{ErrorCode::NONE, ErrorCode::OFFSET_METADATA_TOO_LARGE}));
  EXPECT_EQ(harness.log.size(), 1U);
}

TEST(OffsetCommit, HasNoEffectIfTheRecordIsNotWritten) {
  Harness harness;
  harness.commit(commit_of(5));
  harness.append_failure = ErrorCode::COORDINATOR_NOT_AVAILABLE;
  harness.commit(commit_of(6));
  EXPECT_EQ(offset_in(harness), 5);
}

// --- reading

TEST(OffsetFetch, IgnoresOffsetsOfAnotherTopicWithTheSameName) {
  Harness harness;
  const Uuid old = Uuid::from_halves(0, 7);
  auto command = commit_of(5);
  command.topics[0].id = old;
  harness.commit(command);
  EXPECT_EQ(fetch(harness, false, old).committed->offset, 5);
  EXPECT_EQ(fetch(harness, false).committed->offset, 5) << "the request has no topic id";
  EXPECT_FALSE(fetch(harness, false, Uuid::from_halves(0, 8)).committed);
}

TEST(OffsetFetch, ReturnsAllCommittedOffsetsWithoutATopicList) {
  Harness harness;
  harness.commit(commit_of(5, "clicks"));
  harness.commit(commit_of(6, "views"));
  harness.commit_in_transaction(ProducerId(1), "pending", 0, 9);
  harness.commit_in_transaction(ProducerId(1), "views", 0, 9);
  OffsetFetchCommand command;
  command.group_id = Harness::kGroup;
  command.require_stable = true;
  const auto fetched = harness.machine().fetch_offsets(command);
  ASSERT_EQ(fetched.topics.size(), 2U);
  EXPECT_EQ(fetched.topics[0].partitions[0].committed->offset, 5);
  EXPECT_EQ(fetched.topics[1].partitions[0].error, ErrorCode::UNSTABLE_OFFSET_COMMIT);
  command.group_id = "another";
  EXPECT_TRUE(harness.machine().fetch_offsets(command).topics.empty());
}

TEST(TransactionalOffset, NeedsNoMemberButAValidOneIfItNamesOne) {
  Harness harness;
  const auto commit = [&harness](std::string_view member, std::int32_t generation) {
    CommitCommand command = commit_as(member, generation);
    command.is_transactional = true;
    return harness.commit(command).error;
  };
  const auto id = harness.come().first;
  harness.advance(milliseconds(3'000));
  EXPECT_EQ(commit(id, 1), ErrorCode::NONE) << "also while the leader assigns";
  EXPECT_EQ(commit("", -1), ErrorCode::NONE);
  EXPECT_EQ(commit(id, 0), ErrorCode::ILLEGAL_GENERATION);
  EXPECT_EQ(commit("unknown", 1), ErrorCode::UNKNOWN_MEMBER_ID);
}

TEST(TransactionalOffset, IsVisibleWhenItsTransactionCommits) {
  Harness harness;
  harness.commit_in_transaction(ProducerId(1), "clicks", 0, 9);
  EXPECT_EQ(fetch(harness, true).error, ErrorCode::UNSTABLE_OFFSET_COMMIT);
  EXPECT_EQ(fetch(harness, false).error, ErrorCode::NONE);
  EXPECT_FALSE(fetch(harness, false).committed);
  harness.end_transaction(ProducerId(1), true);
  EXPECT_EQ(fetch(harness, true).committed->offset, 9);
}

TEST(TransactionalOffset, IsDroppedWhenItsTransactionAborts) {
  Harness harness;
  harness.commit(commit_of(5));
  harness.commit_in_transaction(ProducerId(1), "clicks", 0, 9);
  harness.end_transaction(ProducerId(2), true);
  EXPECT_EQ(fetch(harness, true).error, ErrorCode::UNSTABLE_OFFSET_COMMIT)
      << "only the transaction of another producer has ended";
  harness.end_transaction(ProducerId(1), false);
  EXPECT_EQ(fetch(harness, true).committed->offset, 5);
}

TEST(TransactionalOffset, DoesNotReplaceANewerOffset) {
  Harness harness;
  harness.commit_in_transaction(ProducerId(1), "clicks", 0, 9);
  harness.commit(commit_of(5));
  harness.end_transaction(ProducerId(1), true);
  EXPECT_EQ(offset_in(harness), 5);
}

// --- deleting

ErrorCode delete_offset(Harness& harness, std::string topic) {
  PartitionCodes codes;
  harness.run([&](Moment at, Effects& effects) {
    static_cast<void>(at);
    codes = harness.machine().delete_offsets(Harness::kGroup, {{std::move(topic), {0}}}, effects);
  });
  return codes.error != ErrorCode::NONE ? codes.error : codes.topics[0][0];
}

TEST(OffsetDelete, KeepsOffsetsOfSubscribedTopics) {
  Harness harness;
  EXPECT_EQ(delete_offset(harness, "clicks"), ErrorCode::GROUP_ID_NOT_FOUND);
  const auto ids = harness.make_stable(1);
  for (const char* topic : {"clicks", "views"}) {
    auto command = commit_as(ids[0], 1);
    command.topics[0].name = topic;
    harness.commit(command);
  }
  EXPECT_EQ(delete_offset(harness, "clicks"), ErrorCode::GROUP_SUBSCRIBED_TO_TOPIC);
  EXPECT_EQ(offset_in(harness), 5);
  EXPECT_EQ(delete_offset(harness, "views"), ErrorCode::NONE);
  EXPECT_EQ(offset_in(harness, "views"), std::nullopt);
  const auto written = harness.log.size();
  EXPECT_EQ(delete_offset(harness, "views"), ErrorCode::NONE) << "there is no offset, so nothing is written";
  EXPECT_EQ(harness.log.size(), written);
  harness.leave({{ids[0], std::nullopt}});
  EXPECT_EQ(delete_offset(harness, "clicks"), ErrorCode::NONE);
}

TEST(OffsetDelete, RequiresAnEmptyGroupForOtherProtocolTypes) {
  Harness harness;
  auto connect = Harness::member();
  connect.protocol_type = "connect";
  const auto ids = harness.make_stable({connect});
  EXPECT_EQ(delete_offset(harness, "clicks"), ErrorCode::NON_EMPTY_GROUP);
  harness.leave({{ids[0], std::nullopt}});
  EXPECT_EQ(delete_offset(harness, "clicks"), ErrorCode::NONE);
}

ErrorCode delete_group(Harness& harness) {
  ErrorCode code = ErrorCode::NONE;
  harness.run([&](Moment at, Effects& effects) {
    static_cast<void>(at);
    code = harness.machine().delete_group(Harness::kGroup, effects);
  });
  return code;
}

TEST(DeleteGroup, AlsoDeletesItsOffsets) {
  Harness harness;
  EXPECT_EQ(delete_group(harness), ErrorCode::GROUP_ID_NOT_FOUND);
  const auto ids = harness.make_stable(1);
  harness.commit(commit_as(ids[0], 1));
  EXPECT_EQ(delete_group(harness), ErrorCode::NON_EMPTY_GROUP);
  harness.leave({{ids[0], std::nullopt}});
  harness.commit_in_transaction(ProducerId(1), "clicks", 0, 9);
  harness.commit_in_transaction(ProducerId(1), "views", 0, 9);
  harness.commit_in_transaction(ProducerId(2), "views", 0, 9);
  const auto written = harness.log.size();
  EXPECT_EQ(delete_group(harness), ErrorCode::NONE);
  EXPECT_EQ(harness.log.size(), written + 3) << "one tombstone each for clicks, views and the group";
  harness.end_transaction(ProducerId(1), true);
  EXPECT_EQ(offset_in(harness), std::nullopt);
  EXPECT_FALSE(harness.groups().find(Harness::kGroup));
  harness.start();
  EXPECT_FALSE(harness.groups().find(Harness::kGroup));
}

// --- expiry

TEST(Expiry, CountsFromTheCommitInASimpleGroup) {
  Harness harness;
  harness.commit(commit_of(5));
  harness.advance(kWeek - milliseconds(1));
  EXPECT_EQ(offset_in(harness), 5);
  harness.advance(kCheck);
  EXPECT_EQ(offset_in(harness), std::nullopt);
  EXPECT_FALSE(harness.groups().find(Harness::kGroup)) << "a group without offsets is removed";
  harness.start();
  EXPECT_TRUE(harness.groups().all().empty());
}

TEST(Expiry, CountsFromTheTimeWhenTheLastMemberLeft) {
  Harness harness;
  const auto ids = harness.make_stable(1);
  harness.commit(commit_as(ids[0], 1));
  for (int i = 0; i < 1'000; ++i) {
    harness.advance(milliseconds(9'000));
    harness.heartbeat(ids[0], 1);
  }
  harness.leave({{ids[0], std::nullopt}});
  harness.advance(kWeek - milliseconds(1));
  EXPECT_EQ(offset_in(harness), 5);
  harness.advance(kCheck);
  EXPECT_EQ(offset_in(harness), std::nullopt);
}

TEST(Expiry, KeepsOffsetsOfTopicsThatAStableGroupReads) {
  GroupSettings settings;
  settings.offsets_retention = milliseconds(1'000);
  settings.retention_check_interval = milliseconds(2'000);
  Harness harness(settings);
  const auto ids = harness.make_stable(1);
  auto command = commit_as(ids[0], 1);
  command.topics.push_back({"views", Uuid(), {{0, 6, -1, ""}}});
  harness.commit(command);
  harness.advance(milliseconds(4'000));
  EXPECT_EQ(offset_in(harness), 5);
  EXPECT_EQ(offset_in(harness, "views"), std::nullopt);
  harness.commit(command);
  harness.join(Harness::member(ids[0], {"range", "sticky"}));
  EXPECT_FALSE(harness.group().is(ClassicState::stable));
  harness.advance(milliseconds(4'000));
  EXPECT_EQ(offset_in(harness, "views"), 6) << "nothing expires during a rebalance";
}

TEST(Expiry, UsesTheRetentionTimeOfTheRequest) {
  Harness harness;
  auto command = commit_of(5);
  command.retention_ms = 1'000;
  harness.commit(command);
  command = commit_of(6, "views");
  command.retention_ms = std::numeric_limits<std::int64_t>::max();  // Overflows as in Java, so it has already expired.
  harness.commit(command);
  harness.commit(commit_of(7, "kept"));
  harness.advance(kCheck);
  EXPECT_EQ(offset_in(harness), std::nullopt);
  EXPECT_EQ(offset_in(harness, "views"), std::nullopt);
  EXPECT_EQ(offset_in(harness, "kept"), 7);
}

TEST(Expiry, WaitsForTransactions) {
  Harness harness;
  harness.commit(commit_of(5));
  harness.commit_in_transaction(ProducerId(1), "clicks", 0, 9);
  harness.advance(kWeek + kCheck);
  EXPECT_EQ(offset_in(harness), 5);
  harness.end_transaction(ProducerId(1), false);
  harness.advance(kCheck);
  EXPECT_EQ(offset_in(harness), std::nullopt);
}

TEST(Expiry, RemovesAnEmptyGroupWithoutOffsets) {
  Harness harness;
  const auto ids = harness.make_stable(1);
  harness.leave({{ids[0], std::nullopt}});
  harness.advance(kCheck);
  EXPECT_FALSE(harness.groups().find(Harness::kGroup));
}

// --- queries

TEST(DescribeGroups, ReturnsMetadataOnlyForAStableGroup) {
  Harness harness;
  EXPECT_FALSE(harness.machine().describe(Harness::kGroup));
  const auto ids = harness.make_stable(1);
  const auto stable = harness.machine().describe(Harness::kGroup);
  EXPECT_EQ(stable->state, "Stable");
  EXPECT_EQ(stable->protocol_type, "consumer");
  EXPECT_EQ(stable->protocol_data, "range");
  ASSERT_EQ(stable->members.size(), 1U);
  EXPECT_EQ(stable->members[0].member_id, ids[0]);
  EXPECT_EQ(stable->members[0].client_id, "app");
  EXPECT_EQ(stable->members[0].client_host, "/127.0.0.1");
  EXPECT_EQ(*stable->members[0].metadata, Harness::subscription({"clicks"}));
  EXPECT_EQ(*stable->members[0].assignment, Harness::bytes_of("of " + ids[0]));

  harness.join(Harness::member());
  harness.join(Harness::member(ids[0], {"range", "sticky"}));
  const auto rebalancing = harness.machine().describe(Harness::kGroup);
  EXPECT_EQ(rebalancing->state, "PreparingRebalance");
  EXPECT_EQ(rebalancing->protocol_data, "");
  EXPECT_TRUE(rebalancing->members[0].metadata->empty());
  EXPECT_FALSE(rebalancing->members[0].assignment->empty());
}

TEST(ListGroups, ReturnsEveryGroupWithItsState) {
  Harness harness;
  harness.make_stable(1);
  auto simple = commit_of(5);
  simple.group_id = "tool";
  harness.commit(simple);
  const auto listed = harness.machine().list();
  ASSERT_EQ(listed.size(), 2U);
  EXPECT_EQ(listed[0].group_id, "orders");
  EXPECT_EQ(listed[0].protocol_type, "consumer");
  EXPECT_EQ(listed[0].state, "Stable");
  EXPECT_EQ(listed[1].group_id, "tool");
  EXPECT_EQ(listed[1].protocol_type, "");
  EXPECT_EQ(listed[1].state, "Empty");
}

}  // namespace
}  // namespace muir::server
