#include "server/net/limit_part.h"

#include <deque>
#include <random>

#include <gtest/gtest.h>

namespace muir::server {
namespace {

std::deque<LimitPart> parts_of(std::int64_t bytes_max, std::size_t shards) {
  return std::deque<LimitPart>(shards, LimitPart(bytes_max, shards));
}

TEST(LimitPart, TheOnlyShardHasTheWholeLimit) {
  LimitPart only(101);
  for (std::int64_t used = 0; used < 103; ++used, only.add(1)) {
    EXPECT_EQ(only.free(), 101 - used);
    EXPECT_EQ(only.is_full(), used >= 101);
  }
}

TEST(LimitPart, OneShardCanUseHalfOfTheLimitBesideAnyNumberOfOthers) {
  for (const std::size_t shards : {2, 15, 63, 191, 1024}) {
    auto parts = parts_of(1 << 20, shards);
    EXPECT_GT(parts.back().free(), 1 << 19) << shards;
  }
}

TEST(LimitPart, AShardKeepsItsReserveWhateverOthersBorrow) {
  auto parts = parts_of(800, 4);
  parts[0].add(10'000);
  EXPECT_EQ(parts[1].free(), 100);
  EXPECT_TRUE(parts[1].do_others_borrow());
  EXPECT_FALSE(parts[0].do_others_borrow());
  parts[0].add(-10'000);
  EXPECT_EQ(parts[1].free(), 500);
}

TEST(LimitPart, IsNeverFullWithoutALimit) {
  LimitPart unlimited(0);
  unlimited.add(std::int64_t{1} << 50);
  EXPECT_FALSE(unlimited.is_full());
  EXPECT_GT(unlimited.free(), std::int64_t{1} << 50);
}

TEST(LimitPart, ShardsThatTakeOnlyWhatIsFreeStayWithinTheLimit) {
  const unsigned seed = std::random_device{}();
  SCOPED_TRACE("seed " + std::to_string(seed));
  std::mt19937 random(seed);
  const std::int64_t limit = std::uniform_int_distribution(1000, 100'000)(random);
  auto parts = parts_of(limit, 1 + random() % 200);
  std::int64_t total = 0;
  for (int step = 0; step < 20'000; ++step) {
    LimitPart& part = parts[random() % parts.size()];
    ASSERT_GE(part.free(), 0);
    const std::int64_t change = std::uniform_int_distribution(-part.used(), part.free())(random);
    part.add(change);
    ASSERT_LE(total += change, limit);
  }
}

}  // namespace
}  // namespace muir::server
