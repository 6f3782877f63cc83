#include "server/runtime/metrics/histogram.h"

#include <limits>

#include <gtest/gtest.h>

namespace muir::server {
namespace {

std::uint64_t bound_of(std::uint64_t value) {
  Histogram histogram;
  histogram.add(value);
  return histogram.quantile(1);
}

TEST(Histogram, OverestimatesByAtMostAQuarter) {
  for (std::uint64_t value = 0; value < (std::uint64_t{1} << 60); value += 1 + value / 50) {
    EXPECT_GE(bound_of(value), value);
    EXPECT_LE(bound_of(value), value + value / 4);
  }
  constexpr auto kLargest = std::numeric_limits<std::uint64_t>::max();
  EXPECT_EQ(bound_of(kLargest), kLargest);
}

TEST(Histogram, CountsExactlyUpToPowersOfTwo) {
  Histogram histogram;
  for (std::uint64_t value = 1; value <= 5000; ++value) histogram.add(value);
  for (std::uint64_t limit = 1; limit <= 4096; limit *= 2) EXPECT_EQ(histogram.count_up_to(limit), limit);
  EXPECT_EQ(histogram.quantile(0.5), 2560);
  EXPECT_EQ(histogram.sum(), 5000 * 5001 / 2);
}

TEST(Histogram, SubtractsAnEarlierState) {
  Histogram histogram;
  histogram.add(1000);
  const Histogram earlier = histogram;
  histogram.add(3);
  histogram -= earlier;
  EXPECT_EQ(histogram.count(), 1);
  EXPECT_EQ(histogram.quantile(1), 3);
  EXPECT_EQ(Histogram().quantile(0.99), 0);
}

}  // namespace
}  // namespace muir::server
