#include "server/client/plugins/throttle_factor.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

class ThrottleFactorTest : public ::testing::Test {
 protected:
  ThrottleFactorTest() {
    config.available_bytes_min = 100;
    config.validity = std::chrono::seconds(300);
    config.fallback_factor = 0.5;
  }

  static Instant at(int seconds) { return Instant{} + std::chrono::seconds(seconds); }

  double after(const std::vector<Volume>& volumes, int seconds) {
    factor.observe(volumes, at(seconds));
    return factor.value();
  }

  DiskGuardConfig config;
  ThrottleFactor factor{config, at(0)};
};

TEST_F(ThrottleFactorTest, IsZeroWhileAnyVolumeIsAtItsLimit) {
  EXPECT_EQ(after({{1, "/a", 1000, 101}, {1, "/b", 1000, 900}}, 1), 1);
  EXPECT_EQ(after({{1, "/a", 1000, 100}, {1, "/b", 1000, 900}, {2, "/a", 1000, 900}}, 2), 0);
  EXPECT_EQ(factor.full_volume()->available_bytes, 100);
  EXPECT_EQ(after({{1, "/a", 1000, 101}}, 3), 1);
}

TEST_F(ThrottleFactorTest, ComparesTheRatio) {
  config.available_bytes_min.reset();
  config.available_ratio_min = 0.25;
  EXPECT_EQ(after({{1, "/a", 1000, 251}}, 1), 1);
  EXPECT_EQ(after({{1, "/a", 1000, 250}}, 2), 0);
  EXPECT_EQ(after({{1, "/a", 0, 0}}, 3), 0);
}

TEST_F(ThrottleFactorTest, CountsTheVolumeOfAStoppedBrokerUntilItExpires) {
  EXPECT_EQ(after({{1, "/a", 1000, 900}, {2, "/a", 1000, 0}}, 10), 0);
  EXPECT_EQ(after({{1, "/a", 1000, 900}}, 309), 0);
  EXPECT_EQ(after({{1, "/a", 1000, 900}}, 310), 1);
}

TEST_F(ThrottleFactorTest, IsTheFallbackWithoutAValidObservation) {
  factor.expire(at(300));
  EXPECT_EQ(factor.value(), 1);
  factor.expire(at(301));
  EXPECT_EQ(factor.value(), 0.5);
  EXPECT_EQ(after({{1, "/a", 1000, 0}}, 400), 0);
  factor.expire(at(700));
  EXPECT_EQ(factor.value(), 0);
  factor.expire(at(701));
  EXPECT_EQ(factor.value(), 0.5);
}

}  // namespace
}  // namespace muir::server
