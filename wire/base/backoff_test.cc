#include "wire/base/backoff.h"

#include <set>

#include <gtest/gtest.h>

namespace muir {
namespace {

using std::chrono::milliseconds;

TEST(Backoff, DoublesUpToItsLimitUntilItIsReset) {
  Backoff backoff(milliseconds{100}, milliseconds{500});
  for (const int length : {100, 200, 400, 500, 500}) {
    EXPECT_EQ(backoff.length().count(), length);
    EXPECT_LE(backoff.next().count(), length);
  }
  backoff.reset();
  EXPECT_EQ(backoff.length().count(), 100);
}

TEST(Backoff, ShortensAPauseByUpToAFifth) {
  std::set<milliseconds::rep> pauses;
  for (int i = 0; i < 1'000; ++i) pauses.insert(Backoff(milliseconds{10}, milliseconds{10}).next().count());
  EXPECT_EQ(pauses, (std::set<milliseconds::rep>{8, 9, 10}));
}

TEST(Backoff, AcceptsExtremeSettings) {
  Backoff unlimited(milliseconds{1}, milliseconds::max());
  for (int i = 0; i < 100; ++i) EXPECT_GT(unlimited.next().count(), 0);
  EXPECT_EQ(Backoff(milliseconds{-10}, milliseconds{0}).next().count(), 0);
}

}  // namespace
}  // namespace muir
