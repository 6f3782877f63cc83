#include <gtest/gtest.h>

#include "server/coordinator/group/group_testing.h"

// Tests SyncGroup and static members.
namespace muir::server {
namespace {

using std::chrono::milliseconds;
using wire::ErrorCode;
using Harness = GroupTestHarness;

// A group of two members that have joined and not synced yet.
struct Pair {
  Harness harness;
  std::string leader, follower;

  Pair() {
    const auto one = harness.come().first;
    const auto two = harness.come().first;
    harness.advance(milliseconds(6'000));
    leader = *harness.group().leader();
    follower = leader == one ? two : one;
  }
};

ErrorCode sync_error_of(const ToldPtr<SyncResult>& response) { return (*response)->error; }

TEST(SyncGroup, RespondsWhenTheLeadersAssignmentIsCommitted) {
  Pair pair;
  Harness& harness = pair.harness;
  const auto follower = harness.sync(harness.assign(pair.follower));
  EXPECT_TRUE(follower->is_waiting());
  harness.holds_commits = true;
  const auto leader = harness.sync(harness.assign(pair.leader, {pair.leader, pair.follower}));
  EXPECT_TRUE(leader->is_waiting());
  EXPECT_TRUE(harness.group().is(ClassicState::completing_rebalance));
  harness.release();
  ASSERT_EQ(leader->times, 1);
  ASSERT_EQ(follower->times, 1);
  EXPECT_EQ((*follower)->protocol_type, "consumer");
  EXPECT_EQ((*follower)->protocol_name, "range");
  EXPECT_EQ(*(*follower)->assignment, Harness::bytes_of("of " + pair.follower));
  EXPECT_TRUE(harness.group().is(ClassicState::stable));
}

TEST(SyncGroup, ReturnsNoPartitionsToAMemberWithoutAnAssignment) {
  Pair pair;
  Harness& harness = pair.harness;
  const auto follower = harness.sync(harness.assign(pair.follower));
  harness.sync(harness.assign(pair.leader, {pair.leader, "unknown"}));
  EXPECT_EQ(sync_error_of(follower), ErrorCode::NONE);
  EXPECT_TRUE((*follower)->assignment->empty());
  EXPECT_FALSE(harness.group().has("unknown"));
}

TEST(SyncGroup, BeginsARebalanceIfTheAssignmentIsNotWritten) {
  Pair pair;
  Harness& harness = pair.harness;
  const auto follower = harness.sync(harness.assign(pair.follower));
  harness.append_failure = ErrorCode::NOT_COORDINATOR;
  const auto leader = harness.sync(harness.assign(pair.leader, {pair.leader, pair.follower}));
  EXPECT_EQ(sync_error_of(leader), ErrorCode::NOT_COORDINATOR);
  EXPECT_EQ(sync_error_of(follower), ErrorCode::NOT_COORDINATOR);
  EXPECT_TRUE((*follower)->assignment->empty());
  EXPECT_EQ((*follower)->protocol_type, std::nullopt);
  EXPECT_TRUE(harness.group().is(ClassicState::preparing_rebalance));
}

TEST(SyncGroup, IgnoresAnAssignmentThatIsCommittedAfterItsGenerationEnded) {
  Pair pair;
  Harness& harness = pair.harness;
  harness.holds_commits = true;
  const auto leader = harness.sync(harness.assign(pair.leader, {pair.leader, pair.follower}));
  const auto third = harness.come().second;
  EXPECT_EQ(sync_error_of(leader), ErrorCode::REBALANCE_IN_PROGRESS);
  harness.release();
  EXPECT_EQ(leader->times, 1);
  EXPECT_TRUE(harness.group().is(ClassicState::preparing_rebalance));
  EXPECT_TRUE(third->is_waiting());
}

TEST(SyncGroup, ChecksInKafkasOrder) {
  Harness harness;
  SyncCommand unknown;
  unknown.group_id = Harness::kGroup;
  unknown.member_id = "unknown";
  EXPECT_EQ(sync_error_of(harness.sync(unknown)), ErrorCode::UNKNOWN_MEMBER_ID) << "no group";
  const auto ids = harness.make_stable({Harness::instance("i-1"), Harness::member()});
  const std::string one = *harness.group().static_member("i-1");

  EXPECT_EQ(sync_error_of(harness.sync(unknown)), ErrorCode::UNKNOWN_MEMBER_ID);
  auto fenced = harness.assign("another");
  fenced.group_instance_id = "i-1";
  fenced.generation_id = 99;
  EXPECT_EQ(sync_error_of(harness.sync(fenced)), ErrorCode::FENCED_INSTANCE_ID);
  auto old = harness.assign(one);
  old.generation_id = 0;
  old.protocol_name = "sticky";
  EXPECT_EQ(sync_error_of(harness.sync(old)), ErrorCode::ILLEGAL_GENERATION);
  auto other = harness.assign(one);
  other.protocol_name = "sticky";
  EXPECT_EQ(sync_error_of(harness.sync(other)), ErrorCode::INCONSISTENT_GROUP_PROTOCOL);
  other.protocol_name = "range";
  other.protocol_type = "connect";
  EXPECT_EQ(sync_error_of(harness.sync(other)), ErrorCode::INCONSISTENT_GROUP_PROTOCOL);
  other.protocol_type = "consumer";
  const auto response = harness.sync(other);
  EXPECT_EQ(sync_error_of(response), ErrorCode::NONE);
  EXPECT_EQ(*(*response)->assignment, Harness::bytes_of("of " + one)) << "a stable group returns the assignment again";

  const auto joining = harness.join(Harness::member(ids[0] == one ? ids[1] : ids[0], {"range", "sticky"}));
  EXPECT_TRUE(joining->is_waiting());
  EXPECT_EQ(sync_error_of(harness.sync(harness.assign(one))), ErrorCode::REBALANCE_IN_PROGRESS);
  harness.leave({{ids[0], std::nullopt}, {ids[1], std::nullopt}});
  EXPECT_EQ(sync_error_of(harness.sync(harness.assign(one))), ErrorCode::UNKNOWN_MEMBER_ID) << "empty";
}

TEST(SyncGroup, EndsAnEarlierSyncOfTheSameMember) {
  Pair pair;
  const auto first = pair.harness.sync(pair.harness.assign(pair.follower));
  const auto second = pair.harness.sync(pair.harness.assign(pair.follower));
  EXPECT_EQ(sync_error_of(first), ErrorCode::REBALANCE_IN_PROGRESS);
  EXPECT_TRUE(second->is_waiting());
  pair.harness.unload();
  EXPECT_EQ(sync_error_of(second), ErrorCode::NOT_COORDINATOR);
}

TEST(SyncGroup, RestartsTheSessionOfAMemberThatWaited) {
  Pair pair;
  Harness& harness = pair.harness;
  const auto follower = harness.sync(harness.assign(pair.follower));
  for (int i = 0; i < 4; ++i) {
    harness.advance(milliseconds(5'000));
    harness.heartbeat(pair.leader, 1);
  }
  harness.sync(harness.assign(pair.leader, {pair.follower}));
  EXPECT_EQ(sync_error_of(follower), ErrorCode::NONE);
  harness.advance(milliseconds(9'999));
  EXPECT_TRUE(harness.group().has(pair.follower)) << "a new session began with the response";
  harness.advance(milliseconds(1));
  EXPECT_FALSE(harness.group().has(pair.follower));
}

// --- static members

TEST(StaticMember, GetsANewIdWithoutARebalanceWhenItRejoinsAStableGroup) {
  Harness harness;
  const auto ids = harness.make_stable({Harness::instance("i-1"), Harness::instance("i-2")});
  const std::string old = *harness.group().static_member("i-2");
  const bool leads = harness.group().is_leader(old);
  const auto response = harness.join(Harness::instance("i-2"));
  ASSERT_EQ(response->times, 1);
  const std::string id = *harness.group().static_member("i-2");
  EXPECT_NE(id, old);
  EXPECT_EQ((*response)->error, ErrorCode::NONE);
  EXPECT_EQ((*response)->member_id, id);
  EXPECT_EQ((*response)->generation_id, 1);
  EXPECT_EQ((*response)->skip_assignment, leads);
  EXPECT_TRUE(harness.group().is(ClassicState::stable));
  EXPECT_EQ(harness.heartbeat(old, 1, "i-2"), ErrorCode::FENCED_INSTANCE_ID);
  EXPECT_EQ(harness.heartbeat(old, 1), ErrorCode::UNKNOWN_MEMBER_ID);
  EXPECT_EQ(*(*harness.sync(harness.assign(id)))->assignment, Harness::bytes_of("of " + old));
  harness.start();
  EXPECT_EQ(*harness.group().static_member("i-2"), id) << "the log has the new id";
}

TEST(StaticMember, SkipsTheAssignmentSinceVersion9IfItLeads) {
  Harness harness;
  const auto old = harness.make_stable({Harness::instance("i-1")})[0];
  const auto response = harness.join(Harness::instance("i-1"));
  EXPECT_TRUE((*response)->skip_assignment);
  EXPECT_EQ((*response)->leader, (*response)->member_id);
  EXPECT_EQ((*response)->members.size(), 1U);

  auto before = Harness::instance("i-1");
  before.skips_assignment = false;
  const std::string leader = *harness.group().leader();
  const auto older = harness.join(before);
  EXPECT_FALSE((*older)->skip_assignment);
  EXPECT_EQ((*older)->leader, leader) << "the previous id, so that the client does not act as the leader";
  EXPECT_TRUE((*older)->members.empty());
}

TEST(StaticMember, KeepsItsOldIdIfTheNewOneIsNotWritten) {
  Harness harness;
  const auto old = harness.make_stable({Harness::instance("i-1")})[0];
  harness.append_failure = ErrorCode::COORDINATOR_NOT_AVAILABLE;
  const auto response = harness.join(Harness::instance("i-1", "", {"range", "sticky"}));
  EXPECT_EQ((*response)->error, ErrorCode::COORDINATOR_NOT_AVAILABLE);
  EXPECT_EQ((*response)->member_id, "");
  EXPECT_EQ((*response)->leader, old);
  EXPECT_EQ((*response)->generation_id, 1);
  EXPECT_EQ(*harness.group().static_member("i-1"), old);
  EXPECT_EQ(harness.group().leader(), old);
  EXPECT_EQ(harness.heartbeat(old, 1, "i-1"), ErrorCode::NONE);
  EXPECT_EQ(harness.group().members().at(old).protocols.size(), 1U);
  EXPECT_EQ(harness.group().awaiting_join(), 0U);
}

TEST(StaticMember, HasTheIdOfTheLogIfTheNewOneIsWrittenButNotCommittedInTime) {
  Harness harness;
  const auto old = harness.make_stable({Harness::instance("i-1")})[0];
  harness.holds_commits = true;
  const auto response = harness.join(Harness::instance("i-1"));
  harness.release(ErrorCode::COORDINATOR_NOT_AVAILABLE);
  EXPECT_EQ((*response)->error, ErrorCode::COORDINATOR_NOT_AVAILABLE);
  const std::string live = *harness.group().static_member("i-1");
  harness.start();
  EXPECT_EQ(*harness.group().static_member("i-1"), live);
  EXPECT_NE(live, old);
}

TEST(EmptyGeneration, IsWrittenAgainUntilTheLogAcceptsIt) {
  Harness harness;
  const auto id = harness.make_stable(1)[0];
  const std::size_t written = harness.log.size();
  harness.append_failure = ErrorCode::COORDINATOR_NOT_AVAILABLE;
  harness.leave({{id}});
  harness.advance(milliseconds(5'000));
  harness.append_failure.reset();
  harness.advance(milliseconds(5'000));
  EXPECT_EQ(harness.log.size(), written + 1);
  harness.start();
  EXPECT_TRUE(harness.group().is(ClassicState::empty));
  EXPECT_EQ(harness.group().generation_id(), 2);
}

TEST(StaticMember, BeginsARebalanceWhenItRejoinsWithAnotherProtocol) {
  Harness harness;
  const auto ids = harness.make_stable({Harness::instance("i-1", "", {"range", "sticky"})});
  const auto response = harness.join(Harness::instance("i-1", "", {"sticky", "range"}));
  EXPECT_EQ((*response)->error, ErrorCode::NONE);
  EXPECT_EQ((*response)->generation_id, 2);
  EXPECT_EQ(harness.group().protocol_name(), "sticky");
}

TEST(StaticMember, BeginsARebalanceWhenItRejoinsWhileTheLeaderAssigns) {
  Harness harness;
  const auto first = harness.come(Harness::instance("i-1")).first;
  const auto second = harness.come(Harness::instance("i-2")).first;
  harness.advance(milliseconds(6'000));
  const auto waiting = harness.sync(harness.assign(second));
  const auto response = harness.join(Harness::instance("i-2"));
  EXPECT_EQ(sync_error_of(waiting), ErrorCode::FENCED_INSTANCE_ID);
  EXPECT_TRUE(response->is_waiting());
  EXPECT_TRUE(harness.group().is(ClassicState::preparing_rebalance));
  EXPECT_TRUE(harness.group().has(first));
}

TEST(StaticMember, FencesAnEarlierJoinOfTheSameInstance) {
  Harness harness;
  const auto first = harness.join(Harness::instance("i-1"));
  const std::string old = *harness.group().static_member("i-1");
  const auto second = harness.join(Harness::instance("i-1"));
  EXPECT_EQ((*first)->error, ErrorCode::FENCED_INSTANCE_ID);
  EXPECT_EQ((*first)->member_id, old);
  harness.advance(milliseconds(6'000));
  EXPECT_EQ((*second)->error, ErrorCode::NONE);
  EXPECT_EQ((*harness.join(Harness::instance("i-1", old)))->error, ErrorCode::FENCED_INSTANCE_ID);
  EXPECT_EQ((*harness.join(Harness::instance("i-9", old)))->error, ErrorCode::UNKNOWN_MEMBER_ID);
}

}  // namespace
}  // namespace muir::server
