#include "server/client/balancer/planner.h"

#include <algorithm>
#include <random>
#include <set>

#include <gtest/gtest.h>

namespace muir::server::balancer {
namespace {

constexpr Tolerance kTolerance{.percent = 10, .bytes_min = 1};
constexpr std::int64_t kSize = 1000;

// Returns brokers 1 to `used` with evenly placed partitions, and the empty brokers after them.
ClusterLoad cluster(int used, int empty, int partitions, int replicas, std::int64_t size_bytes = kSize) {
  ClusterLoad load;
  for (BrokerId id = 1; id <= used + empty; ++id) load.brokers[id] = {};
  for (int index = 0; index < partitions; ++index) {
    PartitionLoad& partition = load.partitions[{"orders", index}];
    for (int replica = 0; replica < replicas; ++replica) partition.replicas.push_back((index + replica) % used + 1);
    partition.leader = partition.replicas.front();
    partition.size_bytes = size_bytes;
  }
  return load;
}

std::vector<std::int64_t> balanced(const ClusterLoad& load, std::int64_t BrokerTotals::* total) {
  std::vector<std::int64_t> values;
  for (const auto& [id, totals] : totals_of(after_plan(load, plan_balance(load, kTolerance))))
    values.push_back(totals.*total);
  return values;
}

std::int64_t copies_of(const Plan& plan) {
  std::int64_t copies = 0;
  for (const Move& move : plan) copies += std::ssize(move.added());
  return copies;
}

using Totals = std::vector<std::int64_t>;

TEST(Planner, LeavesABalancedClusterAlone) {
  EXPECT_TRUE(plan_balance(cluster(4, 0, 12, 3), kTolerance).empty());
  EXPECT_TRUE(plan_balance(cluster(3, 0, 1, 1), kTolerance).empty());
  EXPECT_TRUE(plan_balance(cluster(3, 0, 0, 1), kTolerance).empty());
  EXPECT_TRUE(plan_balance({}, kTolerance).empty());
}

TEST(Planner, GivesANewBrokerItsShareWithTheFewestCopies) {
  const ClusterLoad load = cluster(3, 1, 12, 3);
  EXPECT_EQ(balanced(load, &BrokerTotals::bytes), (Totals{9000, 9000, 9000, 9000}));
  EXPECT_EQ(balanced(load, &BrokerTotals::leaders), (Totals{3, 3, 3, 3}));
  EXPECT_EQ(copies_of(plan_balance(load, kTolerance)), 9);
}

TEST(Planner, PrefersOneLargePartitionToManySmallOnes) {
  ClusterLoad load = cluster(1, 1, 11, 1, 100);
  load.partitions[{"orders", 7}].size_bytes = 1000;
  const Plan plan = plan_balance(load, {.percent = 5, .bytes_min = 1});
  ASSERT_EQ(plan.size(), 1U);
  EXPECT_EQ(plan[0].partition.second, 7);
}

TEST(Planner, ToleratesSmallDifferences) {
  ClusterLoad load = cluster(2, 0, 40, 1);
  load.partitions[{"orders", 0}].size_bytes = 4 * kSize;
  EXPECT_TRUE(plan_balance(load, kTolerance).empty());
  EXPECT_FALSE(plan_balance(load, {.percent = 2, .bytes_min = 1}).empty());
  EXPECT_TRUE(plan_balance(load, {.percent = 2, .bytes_min = 3 * kSize}).empty());
}

TEST(Planner, EvensOutLeadersWithoutCopyingWhereItCan) {
  ClusterLoad load = cluster(3, 0, 9, 3);
  for (auto& [key, partition] : load.partitions) partition = {{1, 2, 3}, 1, kSize};
  EXPECT_EQ(balanced(load, &BrokerTotals::leaders), (Totals{3, 3, 3}));
  const Plan plan = plan_balance(load, kTolerance);
  EXPECT_EQ(plan.size(), 6U);
  EXPECT_EQ(copies_of(plan), 0);
}

TEST(Planner, HandsLeadershipAlongAChain) {
  ClusterLoad load = cluster(3, 0, 0, 1);
  load.partitions = {{{"a", 0}, {{1, 2}, 1}}, {{"a", 1}, {{1, 2}, 1}}, {{"a", 2}, {{2, 3}, 2}}};
  EXPECT_EQ(balanced(load, &BrokerTotals::leaders), (Totals{1, 1, 1}));
  EXPECT_EQ(copies_of(plan_balance(load, kTolerance)), 0);
}

TEST(Planner, MovesEmptyPartitionsSoThatANewBrokerLeads) {
  EXPECT_EQ(balanced(cluster(3, 1, 12, 2, 0), &BrokerTotals::leaders), (Totals{3, 3, 3, 3}));
}

TEST(Planner, ElectsThePreferredLeader) {
  ClusterLoad load = cluster(3, 0, 3, 3);
  load.partitions[{"orders", 1}].leader = 1;
  EXPECT_EQ(plan_balance(load, kTolerance), (Plan{{{"orders", 1}, {2, 3, 1}, {2, 3, 1}, 1, kSize}}));
}

TEST(Planner, KeepsOneReplicaInEachRack) {
  ClusterLoad load = cluster(3, 1, 12, 3);
  for (auto& [id, broker] : load.brokers) broker.rack = std::to_string(id % 3);
  EXPECT_EQ(balanced(load, &BrokerTotals::bytes), (Totals{6000, 12000, 12000, 6000}));
  EXPECT_EQ(balanced(load, &BrokerTotals::leaders), (Totals{3, 3, 3, 3}));
}

TEST(Planner, NeitherFillsNorDrainsACordonedBroker) {
  ClusterLoad load = cluster(3, 2, 12, 1);
  load.brokers[1].is_open = false;
  load.brokers[5].is_open = false;
  const Totals bytes = balanced(load, &BrokerTotals::bytes);
  EXPECT_EQ(bytes[0], 4000);
  EXPECT_GE(bytes[3], 2000);
  EXPECT_EQ(bytes[4], 0);
}

TEST(Planner, LeavesPartitionsOfAFencedBrokerAlone) {
  ClusterLoad load = cluster(3, 1, 12, 2);
  load.brokers.erase(3);
  const Plan plan = plan_balance(load, kTolerance);
  EXPECT_FALSE(plan.empty());
  for (const Move& move : plan) EXPECT_EQ(move.from, (std::vector<BrokerId>{1, 2}));
}

TEST(Planner, CountsARunningReassignmentAtItsTarget) {
  ClusterLoad load = cluster(1, 1, 4, 1);
  load.partitions[{"orders", 0}] = load.partitions[{"orders", 1}] = {{2}, 1, kSize, false};
  EXPECT_TRUE(plan_balance(load, kTolerance).empty());
}

TEST(Planner, FillsNoDiskBeyondItsRoom) {
  ClusterLoad load = cluster(3, 1, 12, 1);
  load.brokers[4].room_bytes = 1500;
  EXPECT_EQ(balanced(load, &BrokerTotals::bytes)[3], 1000);
}

TEST(Planner, RelievesADiskThatIsTooFull) {
  ClusterLoad load = cluster(3, 0, 30, 1);
  load.brokers[2].room_bytes = -4000;
  EXPECT_EQ(balanced(load, &BrokerTotals::bytes), (Totals{12000, 6000, 12000}));
}

ClusterLoad random_cluster(std::mt19937& random) {
  const auto below = [&random](int limit) { return static_cast<int>(random() % static_cast<unsigned>(limit)); };
  const int used = 1 + below(7);
  ClusterLoad load = cluster(used, below(3), below(80), 1 + below(std::min(used, 3)));
  const int racks = 1 + below(3);
  for (auto& [id, broker] : load.brokers) {
    broker = {std::to_string(below(racks)), below(10) != 0, {}};
    if (below(4) == 0) broker.room_bytes = below(40'000) - 10'000;
  }
  for (auto& [key, partition] : load.partitions) {
    if (below(2) == 0) std::ranges::sort(partition.replicas);
    partition.size_bytes = below(3) == 0 ? 0 : below(1 << below(14));
    partition.is_movable = below(10) != 0;
  }
  return load;
}

std::size_t racks_of(const ClusterLoad& load, const std::vector<BrokerId>& replicas) {
  std::set<std::string> racks;
  for (const BrokerId id : replicas) racks.insert(load.brokers.at(id).rack);
  return racks.size();
}

TEST(Planner, KeepsItsRulesAndIsStableOnRandomClusters) {
  for (unsigned seed = 0; seed < 500; ++seed) {
    SCOPED_TRACE(::testing::Message() << "seed " << seed);
    std::mt19937 random(seed);
    const ClusterLoad load = random_cluster(random);
    const Plan plan = plan_balance(load, kTolerance);
    ASSERT_EQ(plan, plan_balance(ClusterLoad(load), kTolerance));
    for (const Move& move : plan) {
      ASSERT_TRUE(load.partitions.at(move.partition).is_movable);
      ASSERT_EQ(std::set(move.to.begin(), move.to.end()).size(), move.from.size());
      ASSERT_GE(racks_of(load, move.to), racks_of(load, move.from));
      for (const BrokerId id : move.added()) ASSERT_TRUE(load.brokers.at(id).is_open);
    }
    const ClusterLoad after = after_plan(load, plan);
    for (const auto& [id, broker] : load.brokers) {
      if (!broker.room_bytes) continue;
      ASSERT_GE(*after.brokers.at(id).room_bytes, std::min<std::int64_t>(*broker.room_bytes, 0));
    }
    ASSERT_TRUE(plan_balance(after, kTolerance).empty());
  }
}

TEST(Planner, BalancesALargeCluster) {
  const ClusterLoad load = cluster(20, 4, 6000, 3);
  const Totals bytes = balanced(load, &BrokerTotals::bytes);
  EXPECT_GE(std::ranges::min(bytes), 675 * kSize);
  EXPECT_LE(std::ranges::max(bytes), 825 * kSize);
}

}  // namespace
}  // namespace muir::server::balancer
