// Several MetadataQuorums with files, on a simulated clock and network.
#include <gtest/gtest.h>

#include "server/kraft/quorum/quorum_cluster_testing.h"

namespace muir::server {
namespace {

using namespace std::chrono_literals;

bool all_have(const QuorumCluster& cluster, std::size_t count) {
  for (std::size_t i = 0; i < cluster.size(); ++i)
    if (cluster.is_running(i) && cluster.state(i).size() < count) return false;
  return true;
}

TEST(QuorumCluster, ElectsOneLeaderAndReplicates) {
  QuorumCluster cluster(3, 1);
  ASSERT_TRUE(cluster.run_until([&] { return cluster.leader().has_value(); }, 10s));
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(cluster.append());
  EXPECT_TRUE(cluster.run_until([&] { return all_have(cluster, 10); }, 2s));
  EXPECT_EQ(cluster.acknowledged().size(), 10u);
  EXPECT_EQ(cluster.problem(), "");
}

TEST(QuorumCluster, SurvivesItsLeader) {
  QuorumCluster cluster(3, 2);
  ASSERT_TRUE(cluster.run_until([&] { return cluster.leader().has_value(); }, 10s));
  const std::size_t first = *cluster.leader();
  ASSERT_TRUE(cluster.append());
  ASSERT_TRUE(cluster.run_until([&] { return all_have(cluster, 1); }, 2s));
  cluster.crash(first);
  ASSERT_TRUE(cluster.run_until([&] { return cluster.leader().has_value(); }, 10s));
  ASSERT_TRUE(cluster.append());
  cluster.start(first);
  EXPECT_TRUE(cluster.run_until([&] { return all_have(cluster, 2); }, 10s));
  EXPECT_EQ(cluster.problem(), "");
}

TEST(QuorumCluster, ReplacesALeaderWhoseProcessHasEndedBeforeTheFetchTimeout) {
  for (std::uint64_t seed = 0; seed < 50; ++seed) {
    QuorumCluster cluster(3, seed);
    ASSERT_TRUE(cluster.run_until([&] { return cluster.leader().has_value(); }, 10s));
    cluster.run(1s);
    cluster.crash(*cluster.leader());
    EXPECT_TRUE(cluster.run_until([&] { return cluster.leader().has_value(); }, 600ms)) << "seed " << seed;
  }
}

TEST(QuorumCluster, CommitsNothingWithoutAMajority) {
  QuorumCluster cluster(3, 3);
  ASSERT_TRUE(cluster.run_until([&] { return cluster.leader().has_value(); }, 10s));
  const std::size_t leader = *cluster.leader();
  cluster.crash((leader + 1) % 3);
  cluster.crash((leader + 2) % 3);
  cluster.append();
  cluster.run(10s);
  EXPECT_TRUE(cluster.acknowledged().empty());
  EXPECT_FALSE(cluster.leader());
  EXPECT_EQ(cluster.problem(), "");
}

TEST(QuorumCluster, FillsAnOldReplicaFromASnapshot) {
  QuorumCluster cluster(3, 4);
  ASSERT_TRUE(cluster.run_until([&] { return cluster.leader().has_value(); }, 10s));
  const std::size_t leader = *cluster.leader();
  const std::size_t old = (leader + 1) % 3;
  cluster.crash(old);
  for (int i = 0; i < 300; ++i) {
    ASSERT_TRUE(cluster.append());
    cluster.run(5ms);
    if (i % 50 == 49) {
      cluster.run(1s);
      EXPECT_TRUE(cluster.snapshot(leader));
    }
  }
  cluster.start(old);
  EXPECT_TRUE(cluster.run_until([&] { return all_have(cluster, 300); }, 20s));
  EXPECT_GT(cluster.snapshots_loaded(old), 0);
  EXPECT_EQ(cluster.problem(), "");
}

TEST(QuorumCluster, ReplacesALeaderWhoseDiskHangs) {
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    SCOPED_TRACE(::testing::Message() << "seed " << seed);
    QuorumCluster cluster(3, seed);
    ASSERT_TRUE(cluster.run_until([&] { return cluster.leader().has_value(); }, 10s));
    cluster.run(1s);
    const std::size_t first = *cluster.leader();
    cluster.set_hanging(first, true);
    ASSERT_TRUE(cluster.append());
    ASSERT_TRUE(cluster.run_until([&] { return cluster.leader() != first; }, 5s));
    ASSERT_TRUE(cluster.append());
    cluster.set_hanging(first, false);
    EXPECT_TRUE(cluster.run_until([&] { return all_have(cluster, 1); }, 5s));
    EXPECT_EQ(cluster.acknowledged(), std::set{2});
    EXPECT_EQ(cluster.problem(), "");
  }
}

// Five voters.  Replica 0 misses `elections` elections and 50 records, which replica 1 has.  Then all stop.
void leave_one_behind(QuorumCluster& cluster, int elections, bool has_snapshot) {
  const auto has_leader = [&] { return cluster.leader().has_value(); };
  ASSERT_TRUE(cluster.run_until(has_leader, 10s));
  ASSERT_TRUE(cluster.append());
  ASSERT_TRUE(cluster.run_until([&] { return all_have(cluster, 1); }, 2s));
  // It was a follower, so that without an election the others continue its last epoch.
  ASSERT_NE(cluster.leader(), 0U);
  cluster.crash(0);
  for (int i = 0; i < elections; ++i) {
    const std::size_t leader = *cluster.leader();
    cluster.crash(leader);
    cluster.start(leader);
    ASSERT_TRUE(cluster.run_until(has_leader, 20s));
  }
  for (std::size_t count = 2; count <= 51; ++count) {
    ASSERT_TRUE(cluster.append());
    ASSERT_TRUE(cluster.run_until([&] { return all_have(cluster, count); }, 5s));
    ASSERT_TRUE(!has_snapshot || count % 10 != 0 || cluster.snapshot(1));
  }
  for (std::size_t i = 0; i < cluster.size(); ++i) cluster.crash(i);
}

TEST(QuorumRecovery, ReplacesTheLogOfAReplicaThatWasAhead) {
  for (const int elections : {0, 1, 2, 5}) {
    for (const bool has_snapshot : {false, true}) {
      SCOPED_TRACE(::testing::Message() << elections << " elections, snapshot " << has_snapshot);
      QuorumCluster cluster(5, 3);
      ASSERT_NO_FATAL_FAILURE(leave_one_behind(cluster, elections, has_snapshot));

      cluster.recover(0);
      cluster.start(0);
      ASSERT_TRUE(cluster.append());
      cluster.start(1);

      const std::vector<int> expected{1, 52};
      EXPECT_TRUE(cluster.run_until([&] { return cluster.state(1) == expected; }, 20s));
      cluster.crash(1);
      cluster.start(1);
      EXPECT_TRUE(cluster.run_until([&] { return cluster.state(1) == expected; }, 20s));
      EXPECT_FALSE(cluster.has_ended(1));
      EXPECT_EQ(cluster.quorum(1).voters().ids(), std::vector{NodeId{1}});
    }
  }
}

// Crashes, cuts and lost messages in any order; then everything heals, and the cluster must go on.
void run_story(std::uint64_t seed) {
  SCOPED_TRACE(::testing::Message() << "seed " << seed);
  std::mt19937_64 random(seed);
  QuorumCluster cluster(3 + 2 * (seed % 2), seed);
  for (int i = 0; i < 60; ++i) {
    const std::size_t one = random() % cluster.size(), other = random() % cluster.size();
    switch (random() % 8) {
      case 0:
        cluster.crash(one);
        break;
      case 1:
      case 2:
        cluster.start(one);
        break;
      case 3:
        cluster.set_cut(one, other, one != other);
        break;
      case 4:
        cluster.heal();
        break;
      case 5:
        cluster.set_loss(0.2);
        break;
      default:
        for (int count = 0; count < 5; ++count) cluster.append();
    }
    cluster.run(std::chrono::milliseconds(random() % 1500));
    ASSERT_EQ(cluster.problem(), "");
  }
  cluster.heal();
  for (std::size_t i = 0; i < cluster.size(); ++i) cluster.start(i);
  ASSERT_TRUE(cluster.run_until([&] { return cluster.leader().has_value(); }, 60s));
  const std::size_t acknowledged = cluster.acknowledged().size();
  ASSERT_TRUE(cluster.run_until(
      [&] {
        cluster.append();
        return cluster.acknowledged().size() > acknowledged;
      },
      60s));
  cluster.run(5s);
  EXPECT_EQ(cluster.problem(), "");
  for (std::size_t i = 0; i < cluster.size(); ++i)
    EXPECT_TRUE(std::ranges::includes(cluster.state(i), cluster.acknowledged()));
}

TEST(QuorumCluster, LosesNothingInAnyStory) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    run_story(seed);
    if (HasFatalFailure()) return;
  }
}

}  // namespace
}  // namespace muir::server
