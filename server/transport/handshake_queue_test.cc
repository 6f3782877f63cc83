#include "server/transport/handshake_queue.h"

#include <algorithm>
#include <array>
#include <deque>
#include <functional>
#include <future>
#include <optional>

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include "auth/tls/peer_testing.h"
#include "server/runtime/pool.h"
#include "server/transport/fake_transport_testing.h"
#include "server/transport/tls_transport.h"

namespace muir::server {
namespace {

// A crowd of TLS clients that have connected to one shard, and have sent nothing yet.
struct HandshakeQueueTest : ::testing::Test {
  static constexpr int kClients = 40;

  explicit HandshakeQueueTest(std::size_t threads = 0, std::size_t chosen_max = 1)
      : pool(threads), queue(pool, chosen_max) {}

  struct Client {
    auth::TestPeer peer{{.version = TLS1_3_VERSION}};
    std::unique_ptr<Transport> server;
    int socket = -1;
    bool has_response = false;
    std::optional<bool> has_succeeded;

    void send(ByteView bytes) const { ::send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL); }

    void receive() {
      std::array<std::byte, 4096> bytes{};
      for (ssize_t count = 0; (count = ::recv(socket, bytes.data(), bytes.size(), MSG_DONTWAIT)) > 0;) {
        has_response = true;
        peer.give(ByteView(bytes).first(static_cast<std::size_t>(count)));
      }
      peer.step();
    }

    void respond() {
      receive();
      send(peer.take());
    }

    Task<void> serve() {
      const auto principal = co_await server->handshake();
      has_succeeded = principal.has_value();
    }
  };

  auth::TlsSettings settings = auth::test_settings();
  ManualClock clock;
  Shard shard{ShardId{0}, "test", clock};
  TlsWorkbench bench;
  Pool pool;
  HandshakeQueue queue;
  std::deque<Client> clients{kClients};
  TaskGroup tasks;

  void SetUp() override {
    const auto context = auth::TlsContext::create(settings, "SSL", clock);
    for (Client& client : clients) {
      std::array<int, 2> ends{};
      ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()), 0);
      client.socket = ends[0];
      client.server = tls_transport(shard, ends[1], *context, bench);
      use_handshake_queue(*client.server, queue);
      run_on(shard, [&] { tasks.spawn("handshake", client.serve()); });
    }
  }

  void TearDown() override {
    for (Client& client : clients) {
      run_on(shard, [&] { client.server->close(); });
      run_on(shard, [&] { client.server.reset(); });
      ::close(client.socket);
    }
  }

  void exchange(int turns) {
    for (int turn = 0; turn < turns; ++turn) {
      std::ranges::for_each(clients, &Client::respond);
      shard.run_turn();
    }
  }

  auto begun() const { return std::ranges::count_if(clients, &Client::has_response); }
  auto succeeded() const { return std::ranges::count(clients, std::optional(true), &Client::has_succeeded); }
};

TEST_F(HandshakeQueueTest, FinishesHandshakesBeforeItBeginsMore) {
  for (int turn = 0; turn < 4 * kClients; ++turn) {
    exchange(1);
    ASSERT_LE(begun() - succeeded(), 3);
  }
  EXPECT_EQ(succeeded(), kClients);
}

TEST_F(HandshakeQueueTest, RunsOneStepPerLoopTurn) {
  exchange(1);  // The pool returns each step in the next turn.
  for (int turn = 1; turn <= kClients; ++turn) {
    exchange(1);
    std::ranges::for_each(clients, &Client::receive);
    ASSERT_EQ(begun() + succeeded(), turn);
  }
}

TEST_F(HandshakeQueueTest, ServesBothTheOldestAndTheNewest) {
  exchange(10);
  EXPECT_EQ(clients[1].has_succeeded, true);
  EXPECT_EQ(clients.back().has_succeeded, true);
  EXPECT_FALSE(clients[kClients / 2].has_response);
}

TEST_F(HandshakeQueueTest, ClientsThatStopInTheMiddleDelayNobody) {
  std::for_each(clients.begin() + 1, clients.end(), std::mem_fn(&Client::respond));
  run_turns(shard);
  for (int turn = 0; turn < 4; ++turn) {  // Two steps.
    clients.front().respond();
    shard.run_turn();
  }
  EXPECT_EQ(clients.front().has_succeeded, true);
}

TEST_F(HandshakeQueueTest, ClientsThatSendSingleBytesLoseTheirPriority) {
  std::for_each(clients.begin() + 1, clients.end(), std::mem_fn(&Client::respond));
  const std::string record = "\x17\x03\x03\x10" + std::string(12, 'x');
  for (const char byte : record) {
    run_turns(shard);
    std::for_each(clients.begin() + 1, clients.end(), [&](Client& one) { one.send(as_bytes(std::string(1, byte))); });
  }
  for (int turn = 0; turn < 6; ++turn) {
    clients.front().respond();
    shard.run_turn();
  }
  EXPECT_EQ(clients.front().has_succeeded, true);
}

TEST_F(HandshakeQueueTest, AClientThatHasLeftGetsNoSignature) {
  exchange(1);
  const Client& left = clients[kClients / 2];
  ASSERT_EQ(::shutdown(left.socket, SHUT_WR), 0);
  exchange(4 * kClients);
  EXPECT_EQ(left.has_succeeded, false);
  EXPECT_FALSE(left.has_response);
  EXPECT_EQ(succeeded(), kClients - 1);
}

TEST_F(HandshakeQueueTest, AClosedConnectionLeavesTheQueue) {
  exchange(1);
  Client& closed = clients[kClients / 2];
  closed.server->close();
  EXPECT_FALSE(closed.has_succeeded.has_value());
  exchange(4);
  EXPECT_EQ(closed.has_succeeded, false);
  exchange(4 * kClients);
  EXPECT_EQ(succeeded(), kClients - 1);
}

struct HandshakeRetryTest : HandshakeQueueTest {
  HandshakeRetryTest() { settings.named_groups = {"secp521r1"}; }  // No client begins with it.
};

TEST_F(HandshakeRetryTest, ASecondClientHelloWaitsLikeTheFirst) {
  std::ranges::for_each(clients, &Client::respond);
  run_turns(shard);
  std::ranges::for_each(clients, &Client::respond);
  exchange(10);
  EXPECT_GT(succeeded(), 0);
  exchange(4 * kClients);
  EXPECT_EQ(succeeded(), kClients);
}

struct OneTenant final : CpuOwner {
  std::int64_t share_weight() const override { return 1; }
  void charge(std::chrono::nanoseconds, Instant) override {}
};

TEST_F(HandshakeQueueTest, ATenantDoesNotWaitForTheCrowdOfAnother) {
  const auto crowd = std::make_shared<OneTenant>();
  for (Client& client : clients) set_handshake_owner(*client.server, crowd);
  Client& neighbour = clients[kClients / 2];
  set_handshake_owner(*neighbour.server, std::make_shared<OneTenant>());
  exchange(10);
  EXPECT_EQ(neighbour.has_succeeded, true);
  EXPECT_LE(succeeded(), 5);
}

// The only thread of the pool is busy until release().
struct HandshakePoolTest : HandshakeQueueTest {
  HandshakePoolTest() : HandshakeQueueTest(1, HandshakeQueue::kChosenMax) {}

  Task<void> occupy_pool() {
    co_await pool.run([this] { return is_released.get_future().wait(), true; });
  }

  void SetUp() override {
    HandshakeQueueTest::SetUp();
    run_on(shard, [&] { tasks.spawn("occupy", occupy_pool()); });
    exchange(4 * kClients);
  }

  void release() {
    is_released.set_value();
    while (tasks.size() > 0) exchange(1);
  }

  std::promise<void> is_released;
};

TEST_F(HandshakePoolTest, NoSignatureIsMadeOnTheShard) {
  EXPECT_EQ(begun(), 0);
  release();
  EXPECT_EQ(succeeded(), kClients);
}

TEST_F(HandshakePoolTest, ThePoolGetsSeveralStepsAtOnce) {
  std::promise<void> has_drained;
  const auto drain = [&] { return has_drained.set_value(), true; };
  const auto after_the_steps = [](Pool& threads, auto work) -> Task<void> { co_await threads.run(work); };
  run_on(shard, [&] { tasks.spawn("drain", after_the_steps(pool, drain)); });
  is_released.set_value();
  has_drained.get_future().wait();

  shard.run_turn();
  std::ranges::for_each(clients, &Client::receive);
  EXPECT_GE(begun(), std::ptrdiff_t{HandshakeQueue::kChosenMax});
  while (tasks.size() > 0) exchange(1);
}

TEST_F(HandshakePoolTest, AConnectionMayCloseDuringItsStep) {
  for (Client& client : clients) run_on(shard, [&] { client.server->close(); });
  release();
  EXPECT_EQ(std::ranges::count(clients, std::optional(false), &Client::has_succeeded), kClients);
  EXPECT_EQ(begun(), 0);
}

}  // namespace
}  // namespace muir::server
