#include "server/broker/tenants/idle_producers.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

constexpr std::int64_t kEachBytes = 256;

// One producer was last used each second, for `count` seconds.  The limit has room for 2,000.
std::optional<std::int64_t> removed_from_second(std::int64_t count, std::int64_t other_state = 0) {
  IdleProducers idle;
  for (std::int64_t second = 0; second < count; ++second) idle.add(1000 * second);
  const auto idle_ms =
      idle.idle_ms_to_remove({(count + other_state) * kEachBytes, count * kEachBytes, 2000 * kEachBytes});
  return idle_ms ? std::optional(*idle_ms / 1000) : std::nullopt;
}

TEST(IdleProducers, StayWhileThereIsRoom) {
  EXPECT_EQ(removed_from_second(890), std::nullopt);
  EXPECT_EQ(removed_from_second(800, 900), std::nullopt);
}

TEST(IdleProducers, MakeRoomForFetchSessionsOnlyAfterAQuarterOfAnHour) {
  EXPECT_GE(removed_from_second(1700), 900);
  EXPECT_LT(removed_from_second(1700), 1000);
}

TEST(IdleProducers, GoOldestFirstNearTheLimit) {
  EXPECT_LE(removed_from_second(800, 1100), 400);
  EXPECT_GT(removed_from_second(800, 1100), 360);
  EXPECT_EQ(removed_from_second(200, 2000), std::nullopt) << "other state does not displace the last of them";
}

TEST(IdleProducers, StayWhileTheyAreInUse) {
  IdleProducers idle;
  for (int i = 0; i < 2000; ++i) idle.add(4999);
  EXPECT_EQ(idle.idle_ms_to_remove({2000 * kEachBytes, 2000 * kEachBytes, 2000 * kEachBytes}), std::nullopt);
}

}  // namespace
}  // namespace muir::server
