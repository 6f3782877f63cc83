// NodeClient and NodeClientPool with nodes that are slow or silent, and with logins that expire.
#include <algorithm>
#include <optional>
#include <vector>

#include <gtest/gtest.h>

#include "server/transport/fake_node_testing.h"
#include "server/transport/node_client_pool.h"
#include "wire/schema/broker_heartbeat_request.h"
#include "wire/schema/broker_heartbeat_response.h"
#include "wire/schema/fetch_request.h"
#include "wire/schema/fetch_response.h"
#include "wire/schema/heartbeat_request.h"
#include "wire/schema/heartbeat_response.h"
#include "wire/schema/sasl_authenticate_request.h"
#include "wire/schema/sasl_authenticate_response.h"
#include "wire/schema/sasl_handshake_request.h"
#include "wire/schema/sasl_handshake_response.h"

namespace muir::server {
namespace {

using namespace std::chrono_literals;

constexpr std::chrono::milliseconds kNever = 24h;
constexpr std::chrono::milliseconds kSilenceMax = 2s;

// Time passes only when a test says so, so that a busy machine causes no time-out.
struct SilentNodeTest : ::testing::Test {
  using Outcome = std::optional<Error>;  // Absent while the request is in progress.

  SilentNodeTest() {
    serve<wire::BrokerHeartbeatRequest, wire::BrokerHeartbeatResponse>();
    serve<wire::FetchRequest, wire::FetchResponse>();
    serve<wire::HeartbeatRequest, wire::HeartbeatResponse>();
  }
  ~SilentNodeTest() override { pass(kNever); }

  template <class Request, class Response>
  void serve() {
    node.on<Request, Response>([this](const Request&) {
      ++served;
      return Response{};
    });
  }

  NodeDialer dialer_with(const NodeSecuritySettings& security) {
    return {shard, nullptr, *NodeSecurity::load(security), {.silence_max = kSilenceMax}};
  }

  // Runs the loop until nothing happens any more.
  void settle() {
    for (int quiet_turns = 0; quiet_turns < 3;) quiet_turns = shard.run_turn(2ms) ? 0 : quiet_turns + 1;
  }
  void pass(std::chrono::milliseconds time) {
    settle();
    clock.advance(time);
    settle();
  }

  static Task<bool> start(Shard& on, Task<void> task) {
    on.tasks().spawn("request", std::move(task));
    co_return true;
  }

  template <class Response, class Request>
  static Task<void> send(NodeClient& client, Request request, Outcome& outcome) {
    const auto received = co_await client.call<Response>(request, kNever);
    outcome = received.error().code;
  }
  void heartbeat(NodeClient& client, Outcome& outcome) {
    outcome.reset();
    shard.run(start(shard, send<wire::BrokerHeartbeatResponse>(client, wire::BrokerHeartbeatRequest{}, outcome)));
    settle();
  }

  static Task<void> send_once(NodeClientPool& pool, NodeAddress address, Outcome& outcome) {
    const wire::HeartbeatRequest request;
    wire::HeartbeatResponse response;
    const MessagePair messages(request, response);
    const auto received = co_await pool.exchange(address, messages, 1h, std::nullopt);
    outcome = received.error().code;
  }
  void forward(NodeClientPool& pool, Outcome& outcome) {
    outcome.reset();
    shard.run(start(shard, send_once(pool, node.address(), outcome)));
    settle();
  }

  const Outcome succeeded = Error();
  const Outcome timed_out = make_error_code(NodeErrc::timed_out);
  const Outcome given_up = make_error_code(NodeErrc::closed_by_us);
  ManualClock clock;
  Shard shard{ShardId{0}, "test", clock};
  FakeNode node{shard};
  NodeDialer dialer = dialer_with({});
  int served = 0;
  Outcome first, second, third;
};

TEST_F(SilentNodeTest, ReplacesAForgottenConnectionLongBeforeTheTimeout) {
  NodeClient client(dialer, node.address());
  heartbeat(client, first);
  node.forget_connections();
  heartbeat(client, first);
  pass(kSilenceMax + 10ms);
  EXPECT_EQ(first, timed_out);
  heartbeat(client, first);
  EXPECT_EQ(first, succeeded);
  EXPECT_EQ(node.connections_made(), 2);
}

TEST_F(SilentNodeTest, LetsAFetchWaitAsLongAsItAsksFor) {
  NodeClient client(dialer, node.address());
  wire::FetchRequest request;
  request.max_wait_ms = 60'000;
  node.set_delay(61s);
  shard.run(start(shard, send<wire::FetchResponse>(client, request, first)));
  pass(60s);
  EXPECT_EQ(first, std::nullopt);
  pass(1010ms);
  EXPECT_EQ(first, succeeded);
}

TEST_F(SilentNodeTest, GivesASlowNodeMoreTimeAfterEachTimeout) {
  NodeClient client(dialer, node.address());
  node.set_delay(3s);
  heartbeat(client, first);
  pass(kSilenceMax + 10ms);
  EXPECT_EQ(first, timed_out);
  heartbeat(client, first);
  pass(kSilenceMax + 10ms);
  pass(1s);
  EXPECT_EQ(first, succeeded);

  node.set_delay(0s);
  heartbeat(client, first);
  node.forget_connections();
  heartbeat(client, first);
  pass(kSilenceMax + 10ms);
  EXPECT_EQ(first, timed_out) << "a timely response restores the limit";
}

TEST_F(SilentNodeTest, SendsARequestThatMustNotBeRepeatedOnlyOnAWorkingConnection) {
  NodeClientPool pool(dialer, 1);
  forward(pool, first);
  node.forget_connections();
  forward(pool, first);
  pass(kSilenceMax + 10ms);
  EXPECT_EQ(first, succeeded);
  EXPECT_EQ(served, 2);
}

TEST_F(SilentNodeTest, ASlowRequestDelaysNoOtherInAPool) {
  NodeClientPool pool(dialer, 2);
  node.set_delay(10min);
  forward(pool, first);
  node.set_delay(0s);
  forward(pool, second);
  EXPECT_EQ(first, std::nullopt);
  EXPECT_EQ(second, succeeded);
  pass(11min);
  EXPECT_EQ(first, succeeded);
}

TEST_F(SilentNodeTest, AFullPoolServesTheOldestRequestNext) {
  NodeClientPool pool(dialer, 1);
  node.set_delay(10s);
  for (Outcome* outcome : {&first, &second, &third}) forward(pool, *outcome);
  pass(11s);
  pass(11s);
  EXPECT_EQ(second, succeeded);
  EXPECT_EQ(third, std::nullopt);
  pass(11s);
  EXPECT_EQ(third, succeeded);
  EXPECT_EQ(node.connections_made(), 1);
}

TEST_F(SilentNodeTest, AFullPoolLimitsTheWaitForAConnection) {
  NodeClientPool pool(dialer, 1);
  node.set_delay(40min);
  for (Outcome* outcome : {&first, &second, &third}) forward(pool, *outcome);
  pass(41min);
  pass(20min);
  EXPECT_EQ(third, timed_out);
  pass(21min);
  EXPECT_EQ(second, succeeded);
}

TEST_F(SilentNodeTest, GivesUpSentAndWaitingRequestsToAFormerNode) {
  NodeClientPool pool(dialer, 1);
  node.set_delay(10min);
  for (Outcome* outcome : {&first, &second}) forward(pool, *outcome);
  pool.disconnect_others({"successor", 9093});
  settle();
  EXPECT_EQ(first, given_up);
  EXPECT_EQ(second, given_up);
  EXPECT_EQ(served, 1);
}

TEST_F(SilentNodeTest, GivesUpAProbeWithoutConnectingAgain) {
  NodeClientPool pool(dialer, 1);
  forward(pool, first);
  node.forget_connections();
  forward(pool, first);
  pool.disconnect_others({"successor", 9093});
  settle();
  EXPECT_EQ(first, given_up);
  EXPECT_EQ(node.connections_made(), 1);
}

struct ExpiringLoginTest : SilentNodeTest {
  ExpiringLoginTest() {
    serve<wire::SaslHandshakeRequest, wire::SaslHandshakeResponse>();
    node.on<wire::SaslAuthenticateRequest, wire::SaslAuthenticateResponse>(
        [this](const wire::SaslAuthenticateRequest&) {
          wire::SaslAuthenticateResponse response;
          response.session_lifetime_ms = lifetime_ms;
          if (++logins == rejected_login) response.error_code = wire::ErrorCode::SASL_AUTHENTICATION_FAILED;
          return response;
        });
  }

  static NodeSecuritySettings plain_login() {
    NodeSecuritySettings settings;
    ClientLogin& login = settings.login.emplace();
    login.mechanism = "PLAIN";
    login.user = login.password = "node";
    return settings;
  }

  NodeDialer logging_in = dialer_with(plain_login());
  NodeClient client{logging_in, node.address()};
  std::int64_t lifetime_ms = 100'000;
  int logins = 0;
  int rejected_login = 0;
};

TEST_F(ExpiringLoginTest, RenewsTheSessionOnItsConnectionBeforeItExpires) {
  heartbeat(client, first);
  pass(70s);
  heartbeat(client, first);
  EXPECT_EQ(logins, 1);
  pass(20s);
  heartbeat(client, first);
  heartbeat(client, second);
  EXPECT_EQ(first, succeeded);
  EXPECT_EQ(logins, 2);
  EXPECT_EQ(node.connections_made(), 1);
}

TEST_F(ExpiringLoginTest, ConnectsAgainIfTheRenewalFails) {
  rejected_login = 2;
  heartbeat(client, first);
  pass(200s);
  heartbeat(client, first);
  EXPECT_EQ(first, succeeded);
  EXPECT_EQ(node.connections_made(), 2);
}

TEST_F(ExpiringLoginTest, DoesNotRenewASessionWithoutALimit) {
  lifetime_ms = 0;
  heartbeat(client, first);
  pass(kNever);
  heartbeat(client, first);
  EXPECT_EQ(first, succeeded);
  EXPECT_EQ(logins, 1);
}

}  // namespace
}  // namespace muir::server
