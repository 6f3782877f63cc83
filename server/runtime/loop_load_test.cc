#include "server/runtime/loop_load.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

constexpr Instant kLoopBegan{std::chrono::hours{1}};

TEST(LoopLoad, IsTheShareOfTheLastWindowWithoutSleep) {
  LoopLoad load(kLoopBegan);
  load.slept(LoopLoad::kWindow / 4);
  load.update(kLoopBegan + LoopLoad::kWindow / 2);
  EXPECT_EQ(load.percent(kLoopBegan + LoopLoad::kWindow / 2, false), 0);
  load.update(kLoopBegan + LoopLoad::kWindow);
  EXPECT_EQ(load.percent(kLoopBegan + LoopLoad::kWindow, true), 75);
  load.slept(LoopLoad::kWindow);
  load.update(kLoopBegan + 2 * LoopLoad::kWindow);
  EXPECT_EQ(load.percent(kLoopBegan + 2 * LoopLoad::kWindow, false), 0);
}

TEST(LoopLoad, IsFullForABlockedLoopAndZeroForOneThatSleeps) {
  const LoopLoad load(kLoopBegan);
  EXPECT_EQ(load.percent(kLoopBegan + 2 * LoopLoad::kWindow, false), 100);
  EXPECT_EQ(load.percent(kLoopBegan + 2 * LoopLoad::kWindow, true), 0);
}

}  // namespace
}  // namespace muir::server
