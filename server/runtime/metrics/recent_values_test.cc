#include "server/runtime/metrics/recent_values.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

using std::chrono::seconds;

constexpr Instant kFirstValueAt{std::chrono::hours(1)};

TEST(RecentValues, ForgetsWhatIsOlderThanTwoWindows) {
  RecentValues recent(kFirstValueAt);
  Histogram times;
  times.add(7);
  const auto scrape = [&](int second, double total) {
    recent.begin(kFirstValueAt + seconds(second));
    return std::pair(recent.rate("bytes", total), recent.gain("times", times).count());
  };
  EXPECT_EQ(scrape(10, 100), std::pair(10.0, 1UL));
  EXPECT_EQ(scrape(30, 120), std::pair(4.0, 1UL));
  EXPECT_EQ(scrape(40, 120), std::pair(3.0, 1UL));
  EXPECT_EQ(scrape(60, 180), std::pair(2.0, 0UL));
  EXPECT_EQ(scrape(70, 40), std::pair(1.0, 0UL));  // The counter has restarted.
}

}  // namespace
}  // namespace muir::server
