#include "server/replica/directories/stall_policy.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kSession{8000};
constexpr milliseconds kStep{100};

struct StallPolicyTest : ::testing::Test {
  void hang_for(milliseconds time) {
    for (milliseconds stall = kStep; stall <= time; stall += kStep) observe(stall);
  }

  // Returns for how long the disk has to work until the broker takes part again.
  milliseconds time_to_return() {
    milliseconds time{0};
    for (; policy.has_given_up(); time += kStep) observe(milliseconds{0});
    return time;
  }

  void observe(milliseconds stall) {
    now += kStep;
    policy.observe({stall, has_successors, is_missed}, now);
  }

  StallPolicy policy{kSession};
  Instant now{};
  bool has_successors = true;
  bool is_missed = false;
};

TEST_F(StallPolicyTest, ASlowDiskChangesNothing) {
  for (int i = 0; i < 10; ++i) hang_for(kSession - kStep);
  EXPECT_FALSE(policy.has_given_up());
}

TEST_F(StallPolicyTest, GivesUpAfterASessionAndReturnsWhenTheDiskWorks) {
  hang_for(kSession);
  EXPECT_TRUE(policy.has_given_up());
  EXPECT_EQ(time_to_return(), kSession / 4);
}

TEST_F(StallPolicyTest, StaysIfNoOtherBrokerCanTakeOver) {
  has_successors = false;
  hang_for(10 * kSession);
  EXPECT_FALSE(policy.has_given_up());
}

TEST_F(StallPolicyTest, ADiskThatHangsAgainSoonHasToWorkLonger) {
  for (const milliseconds expected : {kSession / 4, kSession / 2, kSession, 2 * kSession, 4 * kSession, 4 * kSession}) {
    hang_for(kSession);
    EXPECT_EQ(time_to_return(), expected);
  }
  now += 10 * kSession;
  hang_for(kSession);
  EXPECT_EQ(time_to_return(), kSession / 4);
}

TEST_F(StallPolicyTest, ReturnsAtOnceForAPartitionWithoutALeaderButNotWhileTheDiskHangs) {
  is_missed = true;
  hang_for(2 * kSession);
  EXPECT_TRUE(policy.has_given_up());
  EXPECT_EQ(time_to_return(), kStep);
}

}  // namespace
}  // namespace muir::server
