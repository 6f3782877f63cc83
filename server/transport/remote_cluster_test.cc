#include "server/transport/remote_cluster.h"

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "wire/schema/metadata_response.h"

namespace muir::server {
namespace {

using ::testing::ElementsAre;

const NodeAddress kFirst{"first", 1}, kSecond{"second", 2}, kThird{"third", 3};
constexpr Instant kNow{std::chrono::hours(1)};

const NodeResult<> kRefused = node_error(NodeErrc::unreachable, "refused");

// The port of each broker is also its id.
wire::MetadataResponse response_of(std::optional<std::string_view> id, const std::vector<const NodeAddress*>& brokers) {
  wire::MetadataResponse response;
  response.cluster_id = id;
  for (const NodeAddress* broker : brokers)
    response.brokers.push_back({.node_id = broker->port, .host = broker->host, .port = broker->port});
  return response;
}

TEST(RemoteCluster, AnotherClusterChangesNothingUntilAReset) {
  RemoteCluster cluster({{kFirst}});
  EXPECT_TRUE(cluster.admit(kFirst, response_of("ours", {&kSecond})));
  EXPECT_FALSE(cluster.admit(kFirst, response_of("theirs", {&kSecond, &kThird})));
  EXPECT_EQ(cluster.brokers().size(), 1U);
  cluster.reset();
  EXPECT_TRUE(cluster.admit(kFirst, response_of("theirs", {&kThird})));
}

TEST(RemoteCluster, AClusterWithoutAnIdIsUsedAndMayGetOne) {
  RemoteCluster cluster({{kFirst}});
  for (int i = 0; i < 2; ++i) EXPECT_TRUE(cluster.admit(kFirst, response_of(std::nullopt, {&kSecond})));
  EXPECT_TRUE(cluster.admit(kFirst, response_of("ours", {&kSecond})));
  EXPECT_FALSE(cluster.admit(kFirst, response_of("theirs", {&kSecond})));
}

TEST(RemoteCluster, AFailingBrokerIsAProblemUntilItIsRetired) {
  RemoteCluster cluster({{kFirst}});
  ASSERT_TRUE(cluster.admit(kFirst, response_of("ours", {&kSecond, &kThird})));
  cluster.note(kFirst, kRefused, kNow);
  cluster.note(kSecond, {}, kNow);
  EXPECT_EQ(cluster.problem(), "");
  cluster.note(kThird, kRefused, kNow);
  ASSERT_TRUE(cluster.admit(kSecond, response_of("ours", {})));
  EXPECT_EQ(cluster.problem(), "refused");
  EXPECT_THAT(cluster.unchecked(kNow), ElementsAre(kThird, kSecond));
  ASSERT_TRUE(cluster.admit(kSecond, response_of("ours", {&kSecond})));
  EXPECT_EQ(cluster.problem(), "");
  EXPECT_THAT(cluster.unchecked(kNow), ElementsAre());
}

TEST(RemoteCluster, ALinkKeepsToABrokerAndReachesTheBootstrapServerWhenAllHaveFailed) {
  RemoteCluster cluster({.bootstrap_servers = {kFirst}, .keeps_to_a_broker = true});
  ASSERT_TRUE(cluster.admit(kFirst, response_of("ours", {&kSecond, &kThird})));
  for (int i = 0; i < 2; ++i) EXPECT_THAT(cluster.candidates(kNow), ElementsAre(kSecond, kThird, kFirst));
  cluster.end_turn(kSecond);
  EXPECT_THAT(cluster.candidates(kNow), ElementsAre(kThird, kSecond, kFirst));
  for (const NodeAddress& broker : {kSecond, kThird}) cluster.note(broker, kRefused, kNow);
  EXPECT_EQ(cluster.candidates(kNow + RemoteCluster::kOutcomeLifetime).front(), kFirst);
}

TEST(RemoteCluster, OnlyAnotherAddressIsAMove) {
  RemoteCluster cluster({{kFirst}});
  cluster.learn(NodeId{1}, "second", 2);
  const std::uint64_t moves = cluster.moves();
  cluster.learn(NodeId{1}, "second", 2);
  cluster.learn(NodeId{1}, "second", 65536);
  cluster.learn(NodeId{1}, std::string(RemoteCluster::kHostBytesMax + 1, 'x'), 2);
  EXPECT_EQ(cluster.moves(), moves);
  cluster.learn(NodeId{1}, "third", 3);
  EXPECT_GT(cluster.moves(), moves);
  EXPECT_EQ(cluster.address_of(NodeId{1}), kThird);
}

TEST(RemoteCluster, BootstrapServersTakeTurnsAndUnreachableOnesComeLast) {
  RemoteCluster cluster({{kFirst, kSecond}});
  cluster.learn(NodeId{2}, "second", 2);
  cluster.learn(NodeId{3}, "third", 3);
  EXPECT_THAT(cluster.candidates(kNow), ElementsAre(kFirst, kSecond, kThird));
  EXPECT_THAT(cluster.candidates(kNow), ElementsAre(kSecond, kFirst, kThird));
  cluster.note(kSecond, kRefused, kNow);
  EXPECT_THAT(cluster.candidates(kNow), ElementsAre(kFirst, kThird, kSecond));
  EXPECT_THAT(cluster.candidates(kNow + RemoteCluster::kOutcomeLifetime), ElementsAre(kSecond, kFirst, kThird));
}

TEST(RemoteCluster, ForgetsTheBrokersThatWereNamedLongestAgo) {
  RemoteCluster cluster({{kFirst}});
  const auto last = static_cast<std::int32_t>(RemoteCluster::kBrokersMax);
  for (std::int32_t id = 0; id <= last; ++id) cluster.learn(NodeId{id}, "host", id + 1);
  EXPECT_EQ(cluster.address_of(NodeId{0}), std::nullopt);
  EXPECT_NE(cluster.address_of(NodeId{last}), std::nullopt);
  EXPECT_EQ(cluster.candidates(kNow).size(), RemoteCluster::kCandidatesMax);
}

TEST(RemoteCluster, LookupsHaveAMinimumInterval) {
  RemoteCluster cluster({{kFirst}});
  EXPECT_TRUE(cluster.may_look_up(kNow));
  cluster.note_look_up(kNow);
  EXPECT_FALSE(cluster.may_look_up(kNow));
  EXPECT_TRUE(cluster.may_look_up(kNow + RemoteCluster::kLookUpInterval));
}

TEST(RemoteCluster, KeepsTheBrokersOfAFormerClusterForAMinute) {
  RemoteCluster former({{kFirst}}), cluster({{kSecond}});
  former.learn(NodeId{7}, "old", 9092);
  cluster.take_over_from(former, Instant{});
  EXPECT_EQ(cluster.former_brokers(Instant{}).size(), 1U);
  EXPECT_TRUE(cluster.former_brokers(Instant{} + RemoteCluster::kFormerBrokersFor).empty());
}

}  // namespace
}  // namespace muir::server
