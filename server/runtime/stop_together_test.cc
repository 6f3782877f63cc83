#include "server/runtime/stop_together.h"

#include <array>
#include <chrono>

#include <gtest/gtest.h>

namespace muir::server {
namespace {

// Starts a task that calls another shard well after that one was told to stop.
struct LateCall final : Message {
  LateCall(Shard& caller, Shard& callee) : from(caller), to(callee) {}

  void run() override { from.tasks().spawn("test", call_late()); }

  Task<void> call_late() {
    while (!to.is_stopping()) co_await sleep_until(from.clock().now() + std::chrono::milliseconds(1));
    co_await sleep_until(from.clock().now() + std::chrono::milliseconds(50));
    const auto there = [this] { return respond(); };
    has_response = co_await call(to, there);
  }

  Task<bool> respond() const { co_return Shard::current() == &to; }

  Shard& from;
  Shard& to;
  bool has_response = false;
};

TEST(StopTogether, AShardWithoutTasksServesTheCallsOfOthers) {
  for (const std::size_t caller : {0U, 1U}) {
    Shard a{ShardId{0}, "a", system_clock()};
    Shard b{ShardId{1}, "b", system_clock()};
    const std::array shards{&a, &b};
    LateCall late(*shards[caller], *shards[1 - caller]);
    a.start();
    b.start();
    shards[caller]->send(late);
    stop_together(shards);
    EXPECT_TRUE(late.has_response);
  }
}

}  // namespace
}  // namespace muir::server
