#include <gtest/gtest.h>

#include "server/coordinator/group/group_testing.h"

// Tests members that are late, leave or fail.
namespace muir::server {
namespace {

using std::chrono::milliseconds;
using wire::ErrorCode;
using Harness = GroupTestHarness;

std::string error_of(const ToldPtr<JoinResult>& response) {
  return response->is_waiting() ? "waits" : std::string(wire::name((*response)->error));
}

// KIP-429: a member revokes partitions after the first rebalance, and joins again so that they can be assigned.
TEST(CooperativeRebalance, TakesTwoGenerationsInWhichMembersKeepCommitting) {
  Harness harness;
  const std::string owner = harness.make_stable({Harness::member("", {"cooperative-sticky"})}).front();
  const auto commit = [&](std::int32_t generation) {
    const CommitCommand::Topic topic{.name = "clicks", .partitions = {{}}};
    return harness.commit({Harness::kGroup, {owner}, generation, true, false, 9, std::nullopt, {topic}}).error;
  };
  const std::string added = harness.come(Harness::member("", {"cooperative-sticky"})).first;
  EXPECT_EQ(harness.heartbeat(owner, 1), ErrorCode::REBALANCE_IN_PROGRESS);
  EXPECT_EQ(commit(1), ErrorCode::NONE);
  EXPECT_EQ((*harness.join(Harness::member(owner, {"cooperative-sticky"})))->generation_id, 2);
  harness.sync(harness.assign(owner, {owner}));
  EXPECT_TRUE((*harness.sync(harness.assign(added)))->assignment->empty());
  EXPECT_EQ(commit(2), ErrorCode::NONE);

  const auto revoked = harness.join(Harness::member(owner, {"cooperative-sticky"}));
  EXPECT_EQ(harness.heartbeat(added, 2), ErrorCode::REBALANCE_IN_PROGRESS);
  harness.join(Harness::member(added, {"cooperative-sticky"}));
  EXPECT_EQ((*revoked)->generation_id, 3);
  harness.sync(harness.assign(owner, {owner, added}));
  EXPECT_EQ(*(*harness.sync(harness.assign(added)))->assignment, Harness::bytes_of("of " + added));
  EXPECT_EQ(commit(2), ErrorCode::ILLEGAL_GENERATION);
}

// KIP-429: the upgrade from an eager assignor takes two rolling restarts.
TEST(CooperativeRebalance, IsChosenWhenTheLastMemberOffersIt) {
  Harness harness;
  const auto ids = harness.make_stable({Harness::member(), Harness::member()});
  const auto rejoin = [&](const std::vector<std::string>& second) {
    const auto first = harness.join(Harness::member(ids[0], {"cooperative-sticky", "range"}));
    harness.join(Harness::member(ids[1], second));
    harness.sync(harness.assign(ids[0]));
    return (*first)->protocol_name;
  };
  EXPECT_EQ(rejoin({"range"}), "range");
  EXPECT_EQ(rejoin({"cooperative-sticky", "range"}), "cooperative-sticky");
}

// KIP-345: every request of a replaced member is fenced.
TEST(Fencing, RefusesEachRequestOfAReplacedStaticMember) {
  Harness harness;
  const std::string old = harness.make_stable({Harness::instance("i-1")}).front();
  const std::string now = (*harness.join(Harness::instance("i-1")))->member_id;
  SyncCommand sync = harness.assign(old);
  sync.group_instance_id = "i-1";
  EXPECT_EQ((*harness.sync(sync))->error, ErrorCode::FENCED_INSTANCE_ID);
  EXPECT_EQ(harness.heartbeat(old, 1, "i-1"), ErrorCode::FENCED_INSTANCE_ID);
  EXPECT_EQ(harness.commit({Harness::kGroup, {old, "i-1"}, 1}).error, ErrorCode::FENCED_INSTANCE_ID);
  EXPECT_EQ(harness.leave({{old, "i-1"}})->front(), ErrorCode::FENCED_INSTANCE_ID);
  EXPECT_EQ(harness.heartbeat(now, 1, "i-1"), ErrorCode::NONE);
}

TEST(Rebalance, RemovesADynamicMemberThatIsLate) {
  Harness harness;
  const auto ids = harness.make_stable(2);
  const auto leader = harness.join(Harness::member(ids[0]));
  for (int i = 0; i < 59; ++i) {
    harness.advance(milliseconds(1'000));
    EXPECT_EQ(harness.heartbeat(ids[1], 1), ErrorCode::REBALANCE_IN_PROGRESS);
  }
  EXPECT_TRUE(leader->is_waiting());
  harness.advance(milliseconds(1'000));
  EXPECT_EQ(error_of(leader), "NONE");
  EXPECT_FALSE(harness.group().has(ids[1]));
  EXPECT_EQ(harness.heartbeat(ids[1], 2), ErrorCode::UNKNOWN_MEMBER_ID);
}

TEST(Rebalance, ElectsAMemberThatHasJoinedIfTheLeaderHasNot) {
  Harness harness;
  auto first = Harness::instance("i-1");
  auto second = Harness::instance("i-2");
  first.session_timeout = second.session_timeout = milliseconds(600'000);
  const auto ids = harness.make_stable({first, second});
  auto command = Harness::instance("i-2", ids[1], {"range", "sticky"});
  command.session_timeout = milliseconds(600'000);
  const auto response = harness.join(command);
  harness.advance(milliseconds(60'000));
  EXPECT_EQ(error_of(response), "NONE");
  EXPECT_EQ((*response)->leader, ids[1]);
  EXPECT_EQ((*response)->members.size(), 2U) << "a static member stays until its session expires";
}

TEST(Rebalance, WaitsUntilOneOfTheStaticMembersJoins) {
  Harness harness;
  auto command = Harness::instance("i-1");
  command.session_timeout = milliseconds(600'000);
  const auto dynamic = Harness::member();
  const auto ids = harness.make_stable({command, dynamic});
  const std::string& leaver =
      harness.group().static_member("i-1") && ids[0] == *harness.group().static_member("i-1") ? ids[1] : ids[0];
  EXPECT_EQ(harness.leave({{leaver, std::nullopt}})->at(0), ErrorCode::NONE);
  harness.advance(milliseconds(180'000));
  EXPECT_TRUE(harness.group().is(ClassicState::preparing_rebalance));
  EXPECT_EQ(harness.group().generation_id(), 1);
  const auto response = harness.join(Harness::instance("i-1", *harness.group().static_member("i-1")));
  EXPECT_EQ(error_of(response), "NONE");
  EXPECT_EQ((*response)->generation_id, 2);
}

TEST(Rebalance, WaitsForAMemberWithAPendingId) {
  Harness harness;
  const auto ids = harness.make_stable(1);
  const auto pending = (*harness.join(Harness::member()))->member_id;
  const auto response = harness.join(Harness::member(ids[0]));
  EXPECT_TRUE(response->is_waiting());
  EXPECT_EQ(harness.leave({{pending, std::nullopt}})->at(0), ErrorCode::NONE);
  EXPECT_EQ(error_of(response), "NONE");
}

TEST(Rebalance, EndsWhenThePendingMemberTimesOut) {
  Harness harness;
  const auto ids = harness.make_stable(1);
  harness.join(Harness::member());
  const auto response = harness.join(Harness::member(ids[0]));
  harness.advance(milliseconds(9'999));
  EXPECT_TRUE(response->is_waiting());
  harness.advance(milliseconds(1));
  EXPECT_EQ(error_of(response), "NONE");
}

TEST(Rebalance, CompletesAfterOneMemberLeavesAndAnotherFails) {
  Harness harness;
  std::vector<std::string> ids;
  std::vector<ToldPtr<JoinResult>> responses;
  for (int i = 0; i < 5; ++i) {
    auto [id, response] = harness.come();
    ids.push_back(id);
    responses.push_back(response);
  }
  harness.advance(milliseconds(6'000));
  for (const auto& response : responses) EXPECT_EQ(error_of(response), "NONE");
  for (const auto& id : ids) harness.sync(harness.assign(id, ids));
  EXPECT_TRUE(harness.group().is(ClassicState::stable));

  EXPECT_EQ(harness.leave({{ids[4], std::nullopt}})->at(0), ErrorCode::NONE);
  harness.advance(milliseconds(1'000));
  for (int i = 0; i < 3; ++i) responses[i] = harness.join(Harness::member(ids[i]));  // The fourth has failed.
  EXPECT_TRUE(responses[0]->is_waiting());
  harness.advance(milliseconds(9'000));
  EXPECT_FALSE(harness.group().has(ids[3])) << "its session has expired";
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(error_of(responses[i]), "NONE");
    EXPECT_EQ((*responses[i])->generation_id, 2);
  }
}

TEST(Rebalance, WritesAnEmptyGenerationWhenTheLastMemberLeaves) {
  Harness harness;
  const auto ids = harness.make_stable(1);
  const auto written = harness.log.size();
  harness.leave({{ids[0], std::nullopt}});
  EXPECT_TRUE(harness.group().is(ClassicState::empty));
  EXPECT_EQ(harness.group().generation_id(), 2);
  EXPECT_EQ(harness.group().protocol_type(), "consumer");
  EXPECT_EQ(harness.group().protocol_name(), std::nullopt);
  EXPECT_EQ(harness.group().leader(), std::nullopt);
  ASSERT_EQ(harness.log.size(), written + 1);
  harness.start();
  EXPECT_TRUE(harness.group().is(ClassicState::empty));
  EXPECT_EQ(harness.group().generation_id(), 2);
}

TEST(Rebalance, RemovesMembersThatDoNotSyncInTime) {
  Harness harness;
  const auto first = harness.come().first;
  const auto second = harness.come().first;
  harness.advance(milliseconds(6'000));
  const std::string leader = *harness.group().leader();
  const std::string follower = leader == first ? second : first;
  const auto synced = harness.sync(harness.assign(leader, {first, second}));
  EXPECT_EQ((*synced)->error, ErrorCode::NONE);
  for (int i = 0; i < 59; ++i) {
    harness.advance(milliseconds(1'000));
    EXPECT_EQ(harness.heartbeat(leader, 1), ErrorCode::NONE);
    EXPECT_EQ(harness.heartbeat(follower, 1), ErrorCode::NONE);
  }
  harness.advance(milliseconds(1'000));
  EXPECT_FALSE(harness.group().has(follower)) << "it has joined the generation and never sent SyncGroup";
  EXPECT_EQ(harness.heartbeat(leader, 1), ErrorCode::REBALANCE_IN_PROGRESS);
}

TEST(Session, ExpiresWithoutHeartbeats) {
  Harness harness;
  const auto ids = harness.make_stable(2);
  for (int i = 0; i < 3; ++i) {
    harness.advance(milliseconds(9'000));
    EXPECT_EQ(harness.heartbeat(ids[0], 1), i == 0 ? ErrorCode::NONE : ErrorCode::REBALANCE_IN_PROGRESS);
  }
  EXPECT_EQ(harness.group().members().size(), 1U);
}

TEST(Session, StartsAgainWhenACoordinatorIsLoaded) {
  Harness harness;
  const auto ids = harness.make_stable(1);
  harness.advance(milliseconds(9'000));
  harness.start();
  harness.advance(milliseconds(9'999));
  EXPECT_EQ(harness.heartbeat(ids[0], 1), ErrorCode::NONE);
  harness.advance(milliseconds(10'000));
  EXPECT_EQ(harness.heartbeat(ids[0], 1), ErrorCode::UNKNOWN_MEMBER_ID);
}

TEST(Session, DoesNotExpireWhileTheMemberWaitsForOthers) {
  Harness harness;
  const auto ids = harness.make_stable(2);
  const auto response = harness.join(Harness::member(ids[0]));
  for (int i = 0; i < 8; ++i) {
    harness.advance(milliseconds(5'000));
    harness.heartbeat(ids[1], 1);
  }
  EXPECT_TRUE(response->is_waiting());
  EXPECT_TRUE(harness.group().has(ids[0]));
}

// --- heartbeats

TEST(Heartbeat, ReturnsTheErrorCodeOfEachGroupState) {
  Harness harness;
  EXPECT_EQ(harness.heartbeat("unknown", 0), ErrorCode::UNKNOWN_MEMBER_ID) << "no group";
  const auto id = harness.come().first;
  EXPECT_EQ(harness.heartbeat(id, 0), ErrorCode::REBALANCE_IN_PROGRESS);
  harness.advance(milliseconds(3'000));
  EXPECT_EQ(harness.heartbeat(id, 1), ErrorCode::NONE) << "the leader is assigning partitions";
  harness.sync(harness.assign(id, {id}));
  EXPECT_EQ(harness.heartbeat(id, 1), ErrorCode::NONE);
  EXPECT_EQ(harness.heartbeat(id, 0), ErrorCode::ILLEGAL_GENERATION);
  EXPECT_EQ(harness.heartbeat("unknown", 0), ErrorCode::UNKNOWN_MEMBER_ID)
      << "the member is checked before the generation";
  EXPECT_EQ(harness.heartbeat(id, 1, "i"), ErrorCode::UNKNOWN_MEMBER_ID) << "no such instance";
  harness.leave({{id, std::nullopt}});
  EXPECT_EQ(harness.heartbeat(id, 2), ErrorCode::UNKNOWN_MEMBER_ID);
}

// --- leaving

TEST(LeaveGroup, ReturnsNothingForAnUnknownGroup) {
  Harness harness;
  EXPECT_FALSE(harness.leave({{"unknown", std::nullopt}}));
}

TEST(LeaveGroup, ReturnsOneCodePerMember) {
  Harness harness;
  const auto ids = harness.make_stable({Harness::instance("i-1"), Harness::instance("i-2"), Harness::member()});
  const auto pending = (*harness.join(Harness::member()))->member_id;
  const std::string one = *harness.group().static_member("i-1");
  const auto codes = harness.leave({{"unknown", std::nullopt},
                                    {"", std::nullopt},
                                    {"", "i-9"},
                                    {"unknown", "i-1"},
                                    {one, "i-9"},
                                    {"", "i-2"},
                                    {pending, std::nullopt},
                                    {one, "i-1"}});
  const std::vector expected = {ErrorCode::UNKNOWN_MEMBER_ID,
                                ErrorCode::UNKNOWN_MEMBER_ID,
                                ErrorCode::UNKNOWN_MEMBER_ID,
                                ErrorCode::FENCED_INSTANCE_ID,
                                ErrorCode::UNKNOWN_MEMBER_ID,
                                ErrorCode::NONE,
                                ErrorCode::NONE,
                                ErrorCode::NONE};
  EXPECT_EQ(codes, expected);
  EXPECT_EQ(harness.group().members().size(), 1U);
  EXPECT_TRUE(harness.group().is(ClassicState::preparing_rebalance));
}

TEST(LeaveGroup, ChangesNothingIfNoMemberIsRemoved) {
  Harness harness;
  harness.make_stable(1);
  harness.leave({{"unknown", std::nullopt}});
  EXPECT_TRUE(harness.group().is(ClassicState::stable));
}

TEST(LeaveGroup, FailsTheWaitingJoinOfARemovedMember) {
  Harness harness;
  const auto ids = harness.make_stable(2);
  const auto response = harness.join(Harness::member(ids[0]));
  harness.leave({{ids[0], std::nullopt}});
  EXPECT_EQ(error_of(response), "UNKNOWN_MEMBER_ID");
}

TEST(Unload, FailsAllWaitingRequests) {
  Harness harness;
  const auto ids = harness.make_stable(2);
  const auto joining = harness.join(Harness::member(ids[0]));
  harness.unload();
  EXPECT_EQ(error_of(joining), "NOT_COORDINATOR");
  EXPECT_EQ((*joining)->member_id, ids[0]);
  EXPECT_EQ(harness.machine().next_deadline(), std::nullopt);
}

}  // namespace
}  // namespace muir::server
