#include "server/tenancy/quota/rate_limit.h"

#include <thread>
#include <vector>

#include <gtest/gtest.h>

namespace muir::server {
namespace {

using namespace std::chrono_literals;

constexpr Instant kNow{1h};

struct RateLimitTest : ::testing::Test {
  RateLimitTest() { limit.set_rate(1000); }
  RateLimit limit{100ms};
};

TEST_F(RateLimitTest, SavesUpNoMoreThanTheBurst) {
  EXPECT_EQ(limit.reserve(100, kNow)->paid, kNow);
  EXPECT_EQ(limit.reserve(1, kNow)->paid, kNow + 1ms);
  EXPECT_EQ(limit.reserve(150, kNow + 1h)->paid, kNow + 1h + 50ms);
}

TEST_F(RateLimitTest, GivesTurnsInTheOrderOfArrival) {
  EXPECT_EQ(limit.reserve(600, kNow)->begins, kNow);
  EXPECT_EQ(limit.reserve(200, kNow)->begins, kNow + 500ms);
  EXPECT_EQ(limit.reserve(1, kNow + 1ms)->begins, kNow + 700ms);
  EXPECT_EQ(limit.debt(kNow + 1ms), 700ms);
}

TEST_F(RateLimitTest, TakesNothingForATurnThatIsTooLate) {
  limit.reserve(600, kNow);
  EXPECT_FALSE(limit.reserve(200, kNow, kNow + 499ms));
  EXPECT_EQ(limit.reserve(200, kNow, kNow + 500ms)->paid, kNow + 700ms);
}

TEST_F(RateLimitTest, TakesAnAmountBack) {
  limit.reserve(600, kNow);
  limit.give_back(200);
  EXPECT_EQ(limit.debt(kNow), 300ms);
}

TEST_F(RateLimitTest, CancelsTheDebtOnlyForAnotherRate) {
  limit.reserve(600, kNow);
  limit.set_rate(1000);
  EXPECT_EQ(limit.debt(kNow), 500ms);
  limit.set_rate(2000);
  EXPECT_EQ(limit.reserve(600, kNow)->paid, kNow + 200ms);
  limit.set_rate(0);
  EXPECT_EQ(limit.reserve(1e12, kNow)->paid, kNow);
}

TEST_F(RateLimitTest, DoesNotOverflow) {
  for (int i = 0; i < 1000; ++i) limit.reserve(1e30, kNow);
  EXPECT_EQ(limit.debt(kNow), 365 * 24h);
}

TEST_F(RateLimitTest, CountsTheAmountsOfAllThreads) {
  std::vector<std::jthread> threads(4);
  for (std::jthread& thread : threads) {
    thread = std::jthread([this] {
      for (int i = 0; i < 10'000; ++i) limit.reserve(1, kNow);
    });
  }
  threads.clear();
  EXPECT_EQ(limit.debt(kNow), 40s - 100ms);
}

}  // namespace
}  // namespace muir::server
