#include "server/runtime/metrics/traffic_history.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

TEST(TrafficHistory, KeepsTheHourBeforeTheLastPoint) {
  TrafficHistory history;
  EXPECT_FALSE(history.get());
  history.begin();
  for (std::int64_t time_ms = 0; time_ms <= 4'000'000; time_ms += 5000) history.add({.time_ms = time_ms}, {});
  EXPECT_EQ(history.get()->points.size(), 720U);
  EXPECT_EQ(history.get()->points.front().time_ms, 405'000);
  history.add({.time_ms = 410'000}, {});
  EXPECT_EQ(history.get()->points.size(), 2U);
}

}  // namespace
}  // namespace muir::server
