#include "server/broker/tenants/rate_shares.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

TEST(RateShares, IdleBrokersGetEqualParts) { EXPECT_NEAR(share_of_rate(1000, 0, {0, 0, 0}), 0.25, 1e-9); }

TEST(RateShares, TheOnlyBusyBrokerGetsNearlyAll) {
  EXPECT_GT(share_of_rate(1000, 1000, std::vector<std::int64_t>(99)), 0.95);
  EXPECT_GT(share_of_rate(1000, 0, {1000}), 0);
}

TEST(RateShares, SmallDemandsAreMetAndLargeOnesShareTheRest) {
  EXPECT_NEAR(share_of_rate(1000, 100, {1000, 700}), 0.1, 1e-9);
  EXPECT_NEAR(share_of_rate(1000, 700, {1000, 100}), 0.45, 1e-9);
  EXPECT_NEAR(share_of_rate(1000, 1000, {700, 100}), 0.45, 1e-9);
}

TEST(RateShares, AThrottledBrokerAsksForTheWholeLimit) {
  EXPECT_EQ(demand_after(19, {1000, 0.02}), 1000);
  EXPECT_EQ(demand_after(100, {1000, 0.5}), 130);
  EXPECT_EQ(demand_after(100, {}), 0);
}

}  // namespace
}  // namespace muir::server
