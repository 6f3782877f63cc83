#include "server/tenancy/quota/fair_order.h"

#include <array>

#include <gtest/gtest.h>

namespace muir::server {
namespace {

using namespace std::chrono_literals;

struct FairOrderTest : ::testing::Test {
  // Serves members that always have more work.  Returns the microseconds that each has got.
  std::array<double, 3> serve(std::chrono::microseconds time, std::array<std::chrono::microseconds, 3> turns) {
    std::array<double, 3> got{};
    while (time > 0us) {
      FairOrder::Member& member = order.take_next();
      const auto index = static_cast<std::size_t>(&member - members.data());
      order.charge(member, turns[index]);
      order.add(member);
      got[index] += static_cast<double>(turns[index].count());
      time -= turns[index];
    }
    return got;
  }

  std::array<FairOrder::Member, 3> members;
  FairOrder order;
};

TEST_F(FairOrderTest, SharesTimeByWeightWhateverATurnCosts) {
  members[1].weight = 2;
  members[2].weight = 5;
  for (auto& member : members) order.add(member);
  const auto got = serve(8s, {1000us, 10us, 100us});
  EXPECT_NEAR(got[0], 1e6, 2000);
  EXPECT_NEAR(got[1], 2e6, 2000);
  EXPECT_NEAR(got[2], 5e6, 2000);
}

TEST_F(FairOrderTest, GivesAllTimeToTheOnlyMemberWithWork) {
  members[1].weight = 1000;
  order.add(members[0]);
  EXPECT_EQ(serve(1s, {100us, 100us, 100us})[0], 1e6);
}

TEST_F(FairOrderTest, ServesAnIdleMemberFirstButNotForLong) {
  order.add(members[0]);
  serve(10s, {100us, 100us, 100us});
  order.add(members[1]);
  EXPECT_EQ(serve(5ms, {100us, 100us, 100us})[1], 5000);
  EXPECT_NEAR(serve(100ms, {100us, 100us, 100us})[1], 50'000, 200);
}

TEST_F(FairOrderTest, MovesAWaitingMemberThatIsChargedOrForgiven) {
  order.add(members[0]);
  order.add(members[1]);
  order.charge(members[0], 1s);
  EXPECT_EQ(serve(100ms, {100us, 100us, 100us})[0], 0);
  order.forgive(members[0]);
  EXPECT_EQ(&order.take_next(), members.data());
}

}  // namespace
}  // namespace muir::server
