#include "server/net/connection_moves.h"

#include <gtest/gtest.h>

#include "server/transport/fake_transport_testing.h"

namespace muir::server {
namespace {

// Two shards without threads.  They never sleep, so their load is 100 % in the window after the clock has advanced.
struct ConnectionMovesTest : ::testing::Test {
  ManualClock clock;
  ManualClock second_clock;
  Shard first{ShardId{0}, "first", clock};
  Shard second{ShardId{1}, "second", second_clock};
  std::vector<Shard*> shards{&first, &second};
  ConnectionMoves moves{shards};
  ShardAffinity affinity;
  std::size_t at = 0;  // The shard of the connection.

  // Records requests for `shard`.  Returns how often the connection has moved.
  int request(std::size_t shard, std::uint64_t count) {
    int moved = 0;
    for (std::uint64_t i = 0; i < count; ++i) {
      affinity.note(shard);
      run_on(*shards[at], [&] {
        const auto destination = moves.choose(affinity);
        moved += destination ? 1 : 0;
        at = destination.value_or(at);
      });
    }
    return moved;
  }

  void saturate_second() {
    second_clock.advance(LoopLoad::kWindow);
    run_turns(second);
  }
};

TEST_F(ConnectionMovesTest, AConnectionMovesAfterAStreakAndStays) {
  EXPECT_EQ(request(1, ConnectionMoves::kStreakMin - 1), 0);
  EXPECT_EQ(request(1, 1000), 1);
  EXPECT_EQ(at, 1u);
}

TEST_F(ConnectionMovesTest, AConnectionThatUsesSeveralShardsStays) {
  for (int i = 0; i < 10; ++i) {
    EXPECT_EQ(request(1, ConnectionMoves::kStreakMin - 1) + request(0, 1), 0);
    EXPECT_EQ(request(1, ConnectionMoves::kStreakMin - 1), 0);
    affinity.note_several();
  }
}

TEST_F(ConnectionMovesTest, AClientCannotMoveItsConnectionInALoop) {
  int moved = 0;
  for (int i = 0; i < 4096; ++i) moved += request(1 - at, 1);
  EXPECT_EQ(moved, 8) << "16 + 32 + ... + 2048 requests";
}

TEST_F(ConnectionMovesTest, ABusyShardTakesNoConnection) {
  saturate_second();
  EXPECT_EQ(request(1, 100), 0);
}

TEST_F(ConnectionMovesTest, AShardWithTooManyConnectionsTakesNoMore) {
  run_on(first, [&] { moves.set_connections(10); });
  run_on(second, [&] { moves.set_connections(20 + ConnectionMoves::kExtraConnectionsMax); });
  EXPECT_EQ(request(1, 100), 0);
  run_on(first, [&] { moves.set_connections(11); });
  EXPECT_EQ(request(1, 100), 1);
}

TEST_F(ConnectionMovesTest, ASaturatedShardReturnsOneConnectionInEachWindow) {
  ASSERT_EQ(request(1, ConnectionMoves::kStreakMin), 1);
  const ShardAffinity of_another = affinity;
  saturate_second();
  EXPECT_EQ(request(1, 100), 1);
  EXPECT_EQ(at, 0u);
  affinity = of_another;
  at = 1;
  EXPECT_EQ(request(1, 100), 0);
  saturate_second();
  EXPECT_EQ(request(1, 100), 1);
}

TEST_F(ConnectionMovesTest, ClosingWaitsForMovesInProgress) {
  ASSERT_TRUE(moves.begin());
  TaskGroup closing;
  run_on(first, [&] { closing.spawn("close", moves.close()); });
  EXPECT_FALSE(moves.begin());
  EXPECT_EQ(closing.size(), 1u);
  moves.end();
  clock.advance(std::chrono::milliseconds{10});
  run_turns(first);
  EXPECT_EQ(closing.size(), 0u);
}

}  // namespace
}  // namespace muir::server
