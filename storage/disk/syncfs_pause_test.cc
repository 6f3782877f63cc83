#include "storage/disk/syncfs_pause.h"

#include <gtest/gtest.h>

namespace muir::storage {
namespace {

using namespace std::chrono_literals;

constexpr SyncfsPause::Clock::time_point kFirstSyncAt{1h};

TEST(SyncfsPause, AFastRoundOrOneThatBeatsSingleSyncsCausesNone) {
  SyncfsPause pause;
  pause.ended(kFirstSyncAt, 49ms, 1ms);
  EXPECT_FALSE(pause.is_paused(kFirstSyncAt));
  pause.ended(kFirstSyncAt, 200ms, 300ms);
  EXPECT_FALSE(pause.is_paused(kFirstSyncAt));
}

TEST(SyncfsPause, GrowsWithEachSlowRoundUpToALimitAndShrinksAfterAFastOne) {
  SyncfsPause pause;
  const auto expect_after_slow_round = [&](std::chrono::milliseconds length) {
    pause.ended(kFirstSyncAt, 80ms, 10ms);
    EXPECT_TRUE(pause.is_paused(kFirstSyncAt + length - 1ms));
    EXPECT_FALSE(pause.is_paused(kFirstSyncAt + length));
  };
  for (const auto length : {100ms, 400ms, 1600ms, 6400ms, 25'600ms, 30'000ms, 30'000ms})
    expect_after_slow_round(length);
  pause.ended(kFirstSyncAt, 5ms, 10ms);
  expect_after_slow_round(100ms);
}

}  // namespace
}  // namespace muir::storage
