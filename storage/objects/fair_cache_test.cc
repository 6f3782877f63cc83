#include "storage/objects/fair_cache.h"

#include <latch>
#include <thread>

#include <gtest/gtest.h>

#include "storage/objects/read_ahead_threads.h"

namespace muir::storage {
namespace {

struct CacheOfTen : ::testing::Test {
  // Returns how many of the parts had to be loaded.
  int misses(const std::string& tenant, std::size_t first, std::size_t count) {
    int loads = 0;
    for (std::size_t part = first; part < first + count; ++part) {
      EXPECT_TRUE(*cache.get({{}, part}, tenant, 100, FairCache::OnMiss::load,
                             [&] { return FairCache::Loaded{std::make_shared<int>(++loads), 100}; }));
    }
    return loads;
  }

  FairCache cache{10 * (100 + FairCache::kEntryOverheadBytes)};
};

TEST_F(CacheOfTen, KeepsTenOfTwelveEntriesInUse) {
  EXPECT_EQ(misses("a", 0, 12), 12);
  EXPECT_EQ(misses("a", 0, 12), 2);
  cache.release({{}, 4});
  EXPECT_EQ(misses("a", 11, 1) + misses("a", 11, 1), 1);
  EXPECT_FALSE(cache.peek({{}, 4}));
}

TEST_F(CacheOfTen, GivesEachOfTwoTenantsHalf) {
  misses("a", 0, 10);
  misses("b", 100, 10);
  misses("a", 1000, 1000);
  EXPECT_EQ(misses("a", 0, 10), 5);
  EXPECT_EQ(misses("b", 100, 10), 5);
}

TEST_F(CacheOfTen, LoadsOnceForManyThreadsAndKeepsNoFailure) {
  ASSERT_TRUE(cache.reserve({}, "a", 100));
  cache.fill({}, [] { return StoreError{}; });
  ASSERT_TRUE(cache.reserve({}, "a", 100));
  std::atomic<int> loads = 0;
  std::array<std::thread, 8> threads;
  for (std::thread& thread : threads) thread = std::thread([&] { loads += misses("a", 0, 10); });
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(loads, 10);
}

TEST(ReadAheadThreads, ServesTenantsInTurnAndDropsSurplusJobs) {
  std::string order;
  std::latch started(1), posted(1), done(ReadAheadThreads::kJobsPerTenantMax + 2);
  ReadAheadThreads threads(1);
  threads.post("", [&] {
    started.count_down();
    posted.wait();
  });
  started.wait();
  for (const char tenant : std::string(2000, 'a') + "bb") {
    threads.post({tenant}, [&, tenant] {
      order += tenant;
      done.count_down();
    });
  }
  posted.count_down();
  done.wait();
  EXPECT_EQ(order, "abab" + std::string(ReadAheadThreads::kJobsPerTenantMax - 2, 'a'));
}

}  // namespace
}  // namespace muir::storage
