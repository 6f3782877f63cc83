#include "server/tenancy/quota/quota_readings.h"

#include <algorithm>
#include <string>

#include <gtest/gtest.h>

#include "server/tenancy/quota/quota_sensors.h"

namespace muir::server {
namespace {

TEST(QuotaReadings, IgnoreASensorThatWasIdleForAnHour) {
  QuotaSensor sensor({QuotaType::fetch, "alice", ""}, {}, 0);
  QuotaReadings readings;
  readings.add(sensor, QuotaSensors::kExpiryMs);
  EXPECT_TRUE(readings.is_empty());
  sensor.record_only(500, 1000, QuotaSensors::kExpiryMs);
  readings.add(sensor, QuotaSensors::kExpiryMs);
  ASSERT_EQ(readings.of(QuotaType::fetch).size(), 1U);
  EXPECT_EQ(readings.of(QuotaType::fetch).front().metrics.rate, 50);
}

TEST(QuotaReadings, KeepTheThrottledAndTheBusiestEntities) {
  constexpr std::size_t kKept = QuotaReadings::kEntitiesMax;
  QuotaReadings readings;
  for (std::size_t bytes = 0; bytes < 3 * kKept; ++bytes) {
    QuotaSensor sensor({QuotaType::produce, "", std::to_string(bytes)}, {}, 0);
    sensor.record_only(static_cast<double>(bytes), 1000, 0);
    if (bytes == 0) sensor.throttled(5, 0);
    readings.add(sensor, 0);
  }
  EXPECT_EQ(readings.omitted(), 2 * kKept);
  EXPECT_EQ(readings.of(QuotaType::produce).size(), kKept);
  EXPECT_TRUE(std::ranges::all_of(readings.of(QuotaType::produce), [](const QuotaReadings::Reading& one) {
    return one.entity.client_id == "0" || std::stoul(one.entity.client_id) > 2 * kKept;
  }));
}

}  // namespace
}  // namespace muir::server
