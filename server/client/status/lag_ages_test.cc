#include "server/client/status/lag_ages.h"

#include <algorithm>
#include <random>

#include <gtest/gtest.h>

namespace muir::server::operations {
namespace {

const LagAges::Key kAgedPartition{"orders", 0};

// `seconds` has the age of the record at each offset.  The leader fails after `rounds_max` requests.
void search_ages(LagAges& ages, const std::vector<std::int64_t>& seconds, int rounds_max = 100) {
  while (!ages.pending().empty()) {
    const auto first = std::ranges::find_if(seconds, [&ages](std::int64_t age) { return age <= ages.round_seconds(); });
    std::map<LagAges::Key, std::int64_t> offsets;
    if (rounds_max-- > 0) offsets[kAgedPartition] = first == seconds.end() ? -1 : first - seconds.begin();
    ages.take(offsets);
  }
}

TEST(LagAges, AreLowerBoundsThatAreCloseForOrderedRecords) {
  for (unsigned seed = 0; seed < 2000; ++seed) {
    std::mt19937 random(seed);
    std::vector<std::int64_t> seconds(2 + random() % 20);
    for (std::int64_t& age : seconds) age = static_cast<std::int64_t>(random() % (1U << random() % 13));
    const bool is_ordered = seed % 2 == 0;
    if (is_ordered) std::ranges::sort(seconds, std::greater());
    const std::vector positions{random() % (seconds.size() - 1), random() % (seconds.size() - 1)};
    LagAges ages;
    for (const auto position : positions)
      ages.add_reader(kAgedPartition, static_cast<std::int64_t>(position), std::ssize(seconds));
    search_ages(ages, seconds);
    for (const auto position : positions) {
      const Figure age = ages.seconds_of(kAgedPartition, static_cast<std::int64_t>(position));
      ASSERT_LE(age.value(), seconds[position]) << seed;
      ASSERT_TRUE(!is_ordered || seconds[position + 1] <= std::max<std::int64_t>(4 * age.value(), 15)) << seed;
    }
  }
}

TEST(LagAges, DoNotTakeADeletedRecordForAnOldOne) {
  LagAges ages;
  ages.add_reader(kAgedPartition, 10, 1000);
  ages.take({{kAgedPartition, 500}});
  ages.take({{kAgedPartition, -1}});
  EXPECT_TRUE(ages.pending().empty());
  EXPECT_EQ(ages.seconds_of(kAgedPartition, 10).value(), 15);
}

TEST(LagAges, NeedNoRequestForOneOffset) {
  LagAges ages;
  ages.add_reader(kAgedPartition, 9, 10);
  EXPECT_TRUE(ages.pending().empty());
  EXPECT_TRUE(ages.seconds_of(kAgedPartition, 9).is_exact());
}

TEST(LagAges, AreUnknownBeyondTheRoundThatHasFailed) {
  for (const auto& [rounds, state] : {std::pair(0, Figure::State::unknown), std::pair(2, Figure::State::at_least)}) {
    LagAges ages;
    ages.add_reader(kAgedPartition, 0, 3);
    search_ages(ages, {900, 900, 900}, rounds);
    EXPECT_EQ(ages.seconds_of(kAgedPartition, 0).state(), state);
    EXPECT_EQ(ages.offsets_older_than(kAgedPartition, 0, 300).state(), Figure::State::unknown);
  }
}

}  // namespace
}  // namespace muir::server::operations
