#include "server/runtime/broadcast.h"

#include <deque>
#include <vector>

#include <gtest/gtest.h>

#include "server/runtime/metrics/shard_metrics.h"

namespace muir::server {
namespace {

// Shards without threads.
struct BroadcastTest : ::testing::Test, Message {
  static constexpr std::size_t kShards = 65;

  ManualClock clock;
  std::deque<Shard> owned;
  std::vector<Shard*> shards;
  std::vector<ShardMetrics> metrics{kShards};
  std::vector<int> visits = std::vector<int>(kShards);
  bool has_ended = false;

  void SetUp() override {
    for (std::uint32_t i = 0; i < kShards; ++i) shards.push_back(&owned.emplace_back(ShardId{i}, "test", clock));
    shards.front()->send(*this);
  }

  void run() override { shards.front()->tasks().spawn("test", visit_all()); }

  Task<void> visit() {
    ++visits[Shard::current()->id().value];
    co_return;
  }

  Task<void> visit_all() {
    const auto visit_one = [this] { return visit(); };
    co_await broadcast(shards, visit_one);
    has_ended = true;
  }

  void run_all_except(std::size_t blocked) {
    for (bool is_busy = true; std::exchange(is_busy, false);) {
      for (std::size_t i = 0; i < kShards; ++i) {
        ShardMetrics::current = &metrics[i];
        if (i != blocked && shards[i]->run_turn()) is_busy = true;
      }
    }
    ShardMetrics::current = nullptr;
  }
};

TEST_F(BroadcastTest, ReachesEachShardOnceWithFewMessagesFromEach) {
  run_all_except(kShards);
  EXPECT_TRUE(has_ended);
  EXPECT_EQ(visits, std::vector<int>(kShards, 1));
  for (const ShardMetrics& one : metrics) EXPECT_LE(one.events[Event::messages_sent], kBroadcastWidth + 1);
}

TEST_F(BroadcastTest, IsDelayedOnlyBelowABlockedShard) {
  run_all_except(1);
  EXPECT_FALSE(has_ended);
  EXPECT_EQ(static_cast<std::size_t>(std::ranges::count(visits, 0)), 1 + kBroadcastWidth);
  run_all_except(kShards);
  EXPECT_TRUE(has_ended);
}

}  // namespace
}  // namespace muir::server
