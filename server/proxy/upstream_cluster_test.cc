#include "server/proxy/upstream_cluster.h"

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace muir::server {
namespace {

using ::testing::ElementsAre;

const NodeAddress kFirst{"first", 1}, kSecond{"second", 2}, kThird{"third", 3};
constexpr Instant kNow{std::chrono::hours(1)};

TEST(UpstreamCluster, OnlyAnotherAddressIsAMove) {
  UpstreamCluster cluster({kFirst});
  cluster.learn(NodeId{1}, "second", 2);
  const std::uint64_t moves = cluster.moves();
  cluster.learn(NodeId{1}, "second", 2);
  cluster.learn(NodeId{1}, "second", 65536);
  cluster.learn(NodeId{1}, std::string(UpstreamCluster::kHostBytesMax + 1, 'x'), 2);
  EXPECT_EQ(cluster.moves(), moves);
  cluster.learn(NodeId{1}, "third", 3);
  EXPECT_GT(cluster.moves(), moves);
  EXPECT_EQ(cluster.address_of(NodeId{1}), kThird);
}

TEST(UpstreamCluster, BootstrapServersTakeTurnsAndUnreachableOnesComeLast) {
  UpstreamCluster cluster({kFirst, kSecond});
  cluster.learn(NodeId{2}, "second", 2);
  cluster.learn(NodeId{3}, "third", 3);
  EXPECT_THAT(cluster.candidates(kNow), ElementsAre(kFirst, kSecond, kThird));
  EXPECT_THAT(cluster.candidates(kNow), ElementsAre(kSecond, kFirst, kThird));
  cluster.note_unreachable(kSecond, kNow);
  EXPECT_THAT(cluster.candidates(kNow), ElementsAre(kFirst, kThird, kSecond));
  EXPECT_THAT(cluster.candidates(kNow + UpstreamCluster::kAvoidedFor), ElementsAre(kSecond, kFirst, kThird));
}

TEST(UpstreamCluster, ForgetsTheBrokersThatWereNamedLongestAgo) {
  UpstreamCluster cluster({kFirst});
  const auto last = static_cast<std::int32_t>(UpstreamCluster::kBrokersMax);
  for (std::int32_t id = 0; id <= last; ++id) cluster.learn(NodeId{id}, "host", id + 1);
  EXPECT_EQ(cluster.address_of(NodeId{0}), std::nullopt);
  EXPECT_NE(cluster.address_of(NodeId{last}), std::nullopt);
  EXPECT_EQ(cluster.candidates(kNow).size(), UpstreamCluster::kCandidatesMax);
}

TEST(UpstreamCluster, LookupsHaveAMinimumInterval) {
  UpstreamCluster cluster({kFirst});
  EXPECT_TRUE(cluster.may_look_up(kNow));
  cluster.note_look_up(kNow);
  EXPECT_FALSE(cluster.may_look_up(kNow));
  EXPECT_TRUE(cluster.may_look_up(kNow + UpstreamCluster::kLookUpInterval));
}

TEST(UpstreamCluster, KeepsTheBrokersOfAFormerClusterForAMinute) {
  const std::vector<NodeAddress> none;
  UpstreamCluster former(none), cluster(none);
  former.learn(NodeId{7}, "old", 9092);
  cluster.take_over_from(former, Instant{});
  EXPECT_EQ(cluster.former_brokers(Instant{}).size(), 1U);
  EXPECT_TRUE(cluster.former_brokers(Instant{} + UpstreamCluster::kFormerBrokersFor).empty());
}

}  // namespace
}  // namespace muir::server
