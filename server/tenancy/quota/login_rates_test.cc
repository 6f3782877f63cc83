#include "server/tenancy/quota/login_rates.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

constexpr Instant kFirstLogin{std::chrono::hours(1)};

TEST(LoginRates, DelaysLoginsAfterTheBurstAndThenRejectsThem) {
  LoginRates rates;
  for (int i = 0; i <= LoginRates::kBurst.count(); ++i) EXPECT_EQ(rates.reserve("a", 1, kFirstLogin), kFirstLogin);
  for (std::chrono::seconds wait{1}; wait <= LoginRates::kWaitMax; ++wait)
    EXPECT_EQ(rates.reserve("a", 1, kFirstLogin), kFirstLogin + wait);
  EXPECT_EQ(rates.reserve("a", 1, kFirstLogin), std::nullopt);
  EXPECT_EQ(rates.reserve("b", 1, kFirstLogin), kFirstLogin);
  EXPECT_EQ(rates.reserve("a", 2, kFirstLogin), kFirstLogin);
}

TEST(LoginRates, LimitsItsBucketsAndRemovesUnusedOnes) {
  LoginRates rates;
  for (std::size_t i = 0; i < LoginRates::kBucketsMax + 10; ++i) rates.reserve(std::to_string(i), 1, kFirstLogin);
  EXPECT_EQ(rates.size(), LoginRates::kBucketsMax);
  for (std::size_t i = 0; i < LoginRates::kBucketsMax; ++i) rates.reserve("a", 1, kFirstLogin + LoginRates::kBurst);
  EXPECT_EQ(rates.size(), 1U);
}

TEST(LoginRates, ALoginThatIsGivenBackMakesRoomForOneOther) {
  LoginRates rates;
  while (rates.reserve("a", 1, kFirstLogin)) {
  }
  rates.give_back("a");
  rates.give_back("unknown");
  EXPECT_EQ(rates.reserve("a", 1, kFirstLogin), kFirstLogin + LoginRates::kWaitMax);
  EXPECT_EQ(rates.reserve("a", 1, kFirstLogin), std::nullopt);
  EXPECT_EQ(rates.size(), 1U);
}

}  // namespace
}  // namespace muir::server
