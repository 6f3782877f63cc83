#include "server/replica/following/leader_link.h"

#include <gtest/gtest.h>

#include "server/transport/fake_node_testing.h"
#include "wire/schema/heartbeat_request.h"
#include "wire/schema/heartbeat_response.h"

namespace muir::server {
namespace {

using namespace std::chrono_literals;

const NodeAddress kNobodyListens{"127.0.0.1", 0};

Task<void> call_into(LeaderLink* link, std::chrono::milliseconds wait, std::optional<Error>* outcome) {
  const wire::HeartbeatRequest request;
  const auto received = co_await link->call<wire::HeartbeatResponse>(request, wait);
  *outcome = received ? Error{} : received.error().code;
}

// Real sockets, and a clock that the test moves.
struct LeaderLinkTest : ::testing::Test {
  ManualClock clock;
  Shard shard{ShardId{0}, "test", clock};
  FakeNode node{shard};
  NodeDialer dialer{shard, nullptr, std::make_shared<const NodeSecurity>(), {}};
  NodeAddress address = node.address();
  LeaderLink link{dialer, [this] { return address; }, {2s, 30s}};
  std::optional<Error> outcome;

  LeaderLinkTest() {
    node.on<wire::HeartbeatRequest, wire::HeartbeatResponse>([](const auto&) { return wire::HeartbeatResponse{}; });
    begin();
    EXPECT_EQ(outcome, Error{});
  }
  ~LeaderLinkTest() override {
    link.close();
    settle();
  }

  // The loopback delivers at once, so some turns are enough for every exchange.
  void settle() {
    for (int turn = 0; turn < 100; ++turn) shard.run_turn();
  }
  void pass(std::chrono::milliseconds time) {
    for (; time > 0ms; time -= 100ms) {
      clock.advance(100ms);
      settle();
    }
  }
  Task<bool> spawn_call(std::chrono::milliseconds wait) {
    shard.tasks().spawn("call", call_into(&link, wait, &outcome));
    co_return true;
  }
  void begin(std::chrono::milliseconds wait = 500ms) {
    outcome.reset();
    shard.run(spawn_call(wait));
    settle();
  }
  // The node never responds to this request, but to later ones.
  void begin_lost(std::chrono::milliseconds wait = 500ms) {
    node.set_silent(true);
    begin(wait);
    node.set_silent(false);
  }
};

TEST_F(LeaderLinkTest, ReplacesASilentConnection) {
  begin_lost();
  pass(2400ms);
  EXPECT_FALSE(outcome);
  pass(500ms);
  ASSERT_TRUE(outcome && link.was_replaced());
  begin();
  EXPECT_EQ(outcome, Error{});
  EXPECT_FALSE(link.was_replaced());
  EXPECT_EQ(node.connections_made(), 2);
}

TEST_F(LeaderLinkTest, GivesARepeatedRequestMoreTime) {
  begin_lost();
  pass(2900ms);
  ASSERT_TRUE(outcome);
  begin_lost();
  pass(4s);
  EXPECT_FALSE(outcome);
  pass(2s);
  EXPECT_TRUE(outcome);
}

TEST_F(LeaderLinkTest, DistrustsAConnectionThatWasIdle) {
  pass(6s);
  begin_lost();
  pass(1s);
  EXPECT_TRUE(outcome && link.was_replaced());
}

TEST_F(LeaderLinkTest, InterruptsAWaitingRequestByANewConnection) {
  begin_lost(10s);
  link.interrupt();
  pass(100ms);
  EXPECT_TRUE(outcome && link.was_replaced());
}

TEST_F(LeaderLinkTest, KeepsItsConnectionWhileNewOnesFail) {
  begin_lost(10s);
  address = kNobodyListens;
  link.interrupt();
  pass(20s);
  EXPECT_FALSE(outcome);
  address = node.address();
  pass(1500ms);
  EXPECT_TRUE(outcome && link.was_replaced());
}

TEST_F(LeaderLinkTest, FailsAfterTheTimeoutIfTheLeaderIsSilent) {
  node.set_silent(true);
  begin();
  pass(29s);
  EXPECT_FALSE(outcome);
  pass(2s);
  EXPECT_EQ(outcome, make_error_code(NodeErrc::timed_out));
  EXPECT_FALSE(link.was_replaced());
  node.set_silent(false);
  begin();
  EXPECT_EQ(outcome, Error{});
}

TEST_F(LeaderLinkTest, CloseEndsTheRequestAndTheAttemptToReplaceIt) {
  node.set_silent(true);
  begin();
  pass(3s);
  ASSERT_EQ(node.connections_made(), 2);
  link.close();
  settle();
  EXPECT_EQ(outcome, make_error_code(NodeErrc::closed_by_us));
}

}  // namespace
}  // namespace muir::server
