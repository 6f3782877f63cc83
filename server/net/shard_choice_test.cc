#include "server/net/shard_choice.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kWaitMax{5000};

// One shard that accepts, and two that serve unless they hang.
struct ShardChoiceTest : ::testing::Test, Message {
  ~ShardChoiceTest() override { resume(); }

  void run() override { acceptor.tasks().spawn("accept", deal()); }

  Task<void> deal() {
    ShardChoice::Work work = [this](std::size_t shard) { served_on.push_back(shard); };
    const bool is_served = co_await choice.run(std::move(work));
    outcomes.push_back(is_served);
  }

  void accept() {
    acceptor.send(*this);
    pass(milliseconds{0});
  }

  void pass(milliseconds time) {
    clock.advance(time);
    for (bool is_busy = true; is_busy;) {
      is_busy = acceptor.run_turn();
      if (!first_hangs) is_busy |= first.run_turn();
      if (!second_hangs) is_busy |= second.run_turn();
    }
  }

  void resume() {
    first_hangs = second_hangs = false;
    pass(milliseconds{0});
  }

  ManualClock clock{0};
  Shard first{ShardId{0}, "first", clock};
  Shard second{ShardId{1}, "second", clock};
  Shard acceptor{ShardId{2}, "acceptor", clock};
  ShardChoice choice{{&first, &second}, kWaitMax};
  bool first_hangs = false;
  bool second_hangs = false;
  std::vector<std::size_t> served_on;
  std::vector<bool> outcomes;
};

TEST_F(ShardChoiceTest, ShardsTakeTurns) {
  for (int i = 0; i < 4; ++i) accept();
  EXPECT_EQ(served_on, (std::vector<std::size_t>{0, 1, 0, 1}));
}

TEST_F(ShardChoiceTest, AShardThatHangsGetsNoConnectionUntilItResponds) {
  first_hangs = true;
  accept();
  EXPECT_TRUE(outcomes.empty());
  pass(2 * ShardChoice::kPatience);
  accept();
  accept();
  EXPECT_EQ(outcomes, (std::vector{true, true, true}));

  resume();
  accept();
  EXPECT_EQ(served_on, (std::vector<std::size_t>{1, 1, 1, 0}));
}

TEST_F(ShardChoiceTest, AConnectionWaitsForSlowShardsAndIsServedOnce) {
  first_hangs = second_hangs = true;
  accept();
  for (int i = 0; i < 4; ++i) pass(kWaitMax / 5);
  resume();
  EXPECT_EQ(outcomes, std::vector{true});
  EXPECT_EQ(served_on.size(), 1U);
}

TEST_F(ShardChoiceTest, ConnectionsAreRefusedWhenAllShardsHangForLong) {
  first_hangs = second_hangs = true;
  accept();
  for (int i = 0; i < 7; ++i) pass(kWaitMax / 5);
  accept();
  EXPECT_EQ(outcomes, (std::vector{false, false}));
  resume();
  EXPECT_TRUE(served_on.empty());
}

}  // namespace
}  // namespace muir::server
