#include "server/client/records/record_page.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

TEST(EvenShares, GivesWhatSmallPartitionsLeaveToTheOthers) {
  EXPECT_EQ(even_shares({{0, 1000}, {1, 0}, {2, 4}, {3, 500}}, 50), (ByPartition{{0, 23}, {1, 0}, {2, 4}, {3, 23}}));
}

TEST(EvenShares, GivesNoMoreThanIsAvailable) {
  EXPECT_EQ(even_shares({{0, 2}, {1, 3}}, 50), (ByPartition{{0, 2}, {1, 3}}));
}

TEST(EvenShares, PrefersTheLargestPartitionsIfNotAllGetOne) {
  EXPECT_EQ(even_shares({{0, 9}, {1, 7}, {2, 8}}, 2), (ByPartition{{0, 1}, {1, 0}, {2, 1}}));
}

}  // namespace
}  // namespace muir::server
