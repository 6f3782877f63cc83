#include "server/runtime/confirmed_clock.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

class ConfirmedTime : public testing::Test {
 protected:
  struct JumpingClock final : ManualClock {
    Timestamp wall() const override { return ManualClock::wall() + error; }
    std::int64_t true_ms() const { return to_millis(ManualClock::wall()); }

    std::chrono::milliseconds error{0};
  };
  static constexpr std::chrono::hours kMonth{30 * 24};

  JumpingClock machine;
  ConfirmedClock clock{machine};
};

TEST_F(ConfirmedTime, FollowsARightClockAndSmallSteps) {
  machine.advance(kMonth);
  EXPECT_EQ(clock.expiry_ms(), machine.wall_ms());
  machine.error = ConfirmedClock::kTolerance;
  EXPECT_EQ(clock.expiry_ms(), machine.wall_ms());
}

TEST_F(ConfirmedTime, ContinuesFromTheOldTimeAfterAJump) {
  machine.error = kMonth;
  EXPECT_EQ(clock.wall_ms(), machine.wall_ms());
  EXPECT_EQ(clock.expiry_ms(), machine.true_ms());
  machine.advance(std::chrono::hours{5});
  EXPECT_EQ(clock.expiry_ms(), machine.true_ms());
}

TEST_F(ConfirmedTime, NeverIsLaterThanTheTimeOfDay) {
  machine.error = -kMonth;
  EXPECT_EQ(clock.expiry_ms(), machine.wall_ms());
  machine.error = {};
  clock.confirm(INT64_MAX);
  machine.error = kMonth;
  EXPECT_EQ(clock.expiry_ms(), machine.true_ms());
}

TEST_F(ConfirmedTime, AcceptsAJumpThatAnotherClockConfirms) {
  machine.error = kMonth;
  clock.confirm(machine.wall_ms() - 1000);
  EXPECT_EQ(clock.expiry_ms(), machine.wall_ms());
}

TEST_F(ConfirmedTime, AcceptsOnlyAJumpThatLastsWithoutObjection) {
  for (const bool has_witness : {true, false}) {
    machine.error = kMonth;
    EXPECT_EQ(clock.expiry_ms(), machine.true_ms());
    machine.advance(ConfirmedClock::kDoubtTime);
    if (has_witness) clock.confirm(machine.true_ms());
    EXPECT_EQ(clock.expiry_ms(), has_witness ? machine.true_ms() : machine.wall_ms());
  }
}

TEST_F(ConfirmedTime, DoubtsEachJumpAnew) {
  for (int jump = 0; jump < 2; ++jump) {
    machine.error = kMonth;
    EXPECT_EQ(clock.expiry_ms(), machine.true_ms());
    machine.error = {};
    EXPECT_EQ(clock.expiry_ms(), machine.true_ms());
    machine.advance(kMonth);
  }
}

TEST_F(ConfirmedTime, LetsNothingExpireWhileSuspended) {
  clock.suspend_expiry();
  machine.advance(kMonth);
  EXPECT_EQ(clock.expiry_ms(), 0);
}

}  // namespace
}  // namespace muir::server
