#include "server/admin/http/guess_limiter.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

TEST(GuessLimiter, LimitsGuessesFromAllAddressesButNotTheKnownOne) {
  GuessLimiter limiter;
  const Instant now{};
  for (int i = 0; i < 2 * GuessLimiter::kBurst; ++i) limiter.succeeded(limiter.begin("ada", "home", now).value());
  for (int i = 0; i < GuessLimiter::kBurst; ++i) EXPECT_TRUE(limiter.begin("ada", std::to_string(i), now));
  EXPECT_FALSE(limiter.begin("ada", "other", now));
  EXPECT_TRUE(limiter.begin("ada", "home", now));
  EXPECT_TRUE(limiter.begin("ada", "other", now + GuessLimiter::kInterval));
}

}  // namespace
}  // namespace muir::server
