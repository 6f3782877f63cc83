#include "server/replica/following/leader_fetcher.h"

#include <gtest/gtest.h>

#include "server/metadata/image/metadata_changes.h"
#include "server/replica/partitions/partitions_testing.h"
#include "server/replica/repair/other_replicas.h"
#include "server/transport/fake_node_testing.h"
#include "wire/schema/describe_configs_request.h"
#include "wire/schema/describe_configs_response.h"
#include "wire/schema/list_offsets_request.h"
#include "wire/schema/list_offsets_response.h"

namespace muir::server {
namespace {

using namespace std::chrono_literals;

// An empty replica follows a fake leader, which responds to each fetch with `fetched`.
struct LeaderFetcherTest : ::testing::Test, testing::TestBroker {
  LeaderFetcherTest() {
    leader.on<wire::FetchRequest, wire::FetchResponse>([this](const auto&) {
      ++fetches;
      wire::FetchResponse response;
      response.responses.emplace_back().topic_id = topic_id;
      response.responses.back().partitions.push_back(fetched);
      return response;
    });
    leader.on<wire::ListOffsetsRequest, wire::ListOffsetsResponse>([this](const auto&) {
      wire::ListOffsetsResponse response;
      response.topics.emplace_back().partitions.emplace_back().offset = listed_offset;
      response.topics[0].partitions[0].error_code = listed_error;
      return response;
    });
    register_leader();
    follow(partition, 1);
    followed.add(partition);
  }
  ~LeaderFetcherTest() override {
    fetcher.close();
    run_turns();
  }

  void register_leader() {
    wire::RegisterBrokerRecord record;
    record.broker_id = 2;
    auto& endpoint = record.end_points.emplace_back();
    endpoint.name = settings.listener;
    endpoint.host = "127.0.0.1";
    endpoint.port = leader.address().port;
    auto image = std::make_shared<MetadataImage>();
    MetadataChanges changes;
    ASSERT_TRUE(image->cluster.apply(record, changes));
    cluster.set(std::move(image));
  }

  // The number of turns is limited, so that a fetcher without pauses fails a test and does not block it.
  void run_turns() {
    for (int turn = 0; turn < 100; ++turn) shard.run_turn();
  }
  Task<bool> spawn_fetcher() {
    shard.tasks().spawn("fetch", fetcher.run());
    co_return true;
  }
  void fetch_for(std::chrono::milliseconds time) {
    shard.run(spawn_fetcher());
    for (run_turns(); time > 0ms; time -= 100ms) {
      clock.advance(100ms);
      run_turns();
    }
  }

  std::shared_ptr<Partition> partition = open(0);
  Shard& shard = home(partition);
  FakeNode leader{shard};
  NodeDialer dialer{shard, nullptr, std::make_shared<const NodeSecurity>(), {}};
  ImageLiveness cluster;
  LeaderFetcher::Settings settings{
      .self = NodeId{1}, .listener = "INTERNAL", .wait_max = 500ms, .backoff = 1s, .timeout = 30s, .patience = 2s};
  LeaderFetcher fetcher{NodeId{2}, cluster, dialer, settings};
  FollowedPartitions followed{{shard, shard, NodeId{1}, NodeId{2}, 1s,
                               [this](Shard&, auto& partitions, auto notice) { fetcher.serve(partitions, notice); }}};
  wire::FetchResponse::PartitionData fetched;
  std::int64_t listed_offset = 0;  // Both the start and the end of the leader's log.
  wire::ErrorCode listed_error = wire::ErrorCode::NONE;
  int fetches = 0;
};

TEST_F(LeaderFetcherTest, BacksOffIfTheLeaderRejectsAnOffsetWithinItsLog) {
  fetched.error_code = wire::ErrorCode::OFFSET_OUT_OF_RANGE;
  fetch_for(10s);
  EXPECT_GE(fetches, 10);
  EXPECT_LE(fetches, 20);
}

TEST_F(LeaderFetcherTest, BacksOffIfADivergenceRemovesNothing) {
  fetched.diverging_epoch.epoch = 0;
  fetched.diverging_epoch.end_offset = 0;
  fetch_for(10s);
  EXPECT_GE(fetches, 10);
  EXPECT_LE(fetches, 20);
}

TEST_F(LeaderFetcherTest, FetchesFromANewPositionAtOnce) {
  fetched.error_code = wire::ErrorCode::OFFSET_OUT_OF_RANGE;
  listed_offset = 7;
  fetch_for(0s);
  EXPECT_EQ(partition->log().log_end_offset(), Offset{7});
  EXPECT_EQ(fetches, 2);
}

using CompactionOfFollower = LeaderFetcherTest;

TEST_F(CompactionOfFollower, IsNotConfirmedByAFormerLeader) {
  leader.on<wire::DescribeConfigsRequest, wire::DescribeConfigsResponse>([](const auto&) {
    wire::DescribeConfigsResponse response;
    response.results.emplace_back().configs.emplace_back().value = "compact";
    return response;
  });
  OtherReplicas others({shard, nullptr, std::make_shared<const NodeSecurity>(), {}}, cluster, settings);
  EXPECT_TRUE(shard.run(others.agree_on_compaction(*partition)));
  for (const auto error : {wire::ErrorCode::NOT_LEADER_OR_FOLLOWER, wire::ErrorCode::FENCED_LEADER_EPOCH}) {
    listed_error = error;
    EXPECT_FALSE(shard.run(others.agree_on_compaction(*partition)));
  }
  others.close();
  run_turns();
}

struct FetcherOfAnotherShard : LeaderFetcherTest {
  FetcherOfAnotherShard() {
    follow(other, 1);
    of_other.add(other);
  }

  static Task<bool> has_left(FollowedPartitions& partitions) {
    FollowedPartitions::Update update;
    co_await partitions.update(update);
    co_return update.has_left;
  }

  // Returns whether the partitions change their fetcher after this response.
  bool take(std::size_t bytes) {
    const OwnedBytes batch = storage::testing::make_batch(
        {.value_bytes = bytes, .base_offset = other->log().log_end_offset().value, .leader_epoch = 1});
    fetched.records = wire::Records::of(batch);
    const FollowedPartitions::Fetched one{other->id().key, &fetched, Epoch{1}};
    run(home(other), of_other.take({&one, 1}, {}));
    return run(home(other), has_left(of_other));
  }

  std::shared_ptr<Partition> other = open(1);
  Shard* notified = nullptr;
  FollowedPartitions of_other{
      {home(other), shard, NodeId{1}, NodeId{2}, 1s, [this](Shard& at, auto&, auto) { notified = &at; }}};
};

TEST_F(FetcherOfAnotherShard, IsUsedExceptWhileTheResponsesAreLarge) {
  constexpr std::size_t kLarge = FollowedPartitions::kLargeBytes;
  for (const std::size_t bytes : {kLarge, kLarge / 2, kLarge, kLarge, kLarge}) EXPECT_FALSE(take(bytes));
  EXPECT_EQ(notified, &shard);
  EXPECT_TRUE(take(kLarge));
  EXPECT_EQ(notified, &home(other));
  EXPECT_FALSE(take(1));
  pass(FollowedPartitions::kOwnFetcherKept);
  EXPECT_TRUE(take(1));
  EXPECT_EQ(notified, &shard);
  EXPECT_EQ(other->log().log_end_offset(), Offset{8});
}

TEST_F(FetcherOfAnotherShard, IsUsedAgainSoonAfterABurst) {
  for (int i = 0; i < 4; ++i) take(FollowedPartitions::kLargeBytes);
  EXPECT_EQ(notified, &home(other));
  for (int i = 0; i < 100; ++i) take(1);
  EXPECT_EQ(notified, &shard);
}

TEST_F(FetcherOfAnotherShard, FindsTheRangeOfTheLeaderForIt) {
  fetched.partition_index = 1;
  fetched.error_code = wire::ErrorCode::OFFSET_OUT_OF_RANGE;
  listed_offset = 7;
  fetcher.serve(of_other, {});
  shard.run(spawn_fetcher());
  for (int turn = 0; turn < 1000; ++turn) (turn % 2 == 0 ? a : b).run_turn();
  fetcher.close();
  turns();
  EXPECT_EQ(other->log().log_end_offset(), Offset{7});
}

TEST_F(LeaderFetcherTest, APlacementOverridesTheHashOfAPartition) {
  const std::string id = topic_id.to_string();
  const HostedReplicas placed({&a, &b}, *parse_shard_placement({id + ":0:1", id + ":1:1"}, 2));
  for (const int index : {0, 1}) EXPECT_EQ(&placed.home_of({topic_id, PartitionId{index}}), &b);
  for (const std::string& wrong : {id + ":1:2", id + ":0:0", id + ":-1:0", id, std::string("orders:0:0")})
    EXPECT_FALSE(parse_shard_placement({id + ":0:1", wrong}, 2)) << wrong;
}

}  // namespace
}  // namespace muir::server
