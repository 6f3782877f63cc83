#include "server/broker/tenants/shard_log_sizes.h"

#include <gtest/gtest.h>

#include "server/replica/partitions/partitions_testing.h"

namespace muir::server {
namespace {

// Each topic has one partition on the first shard.
struct ShardLogSizesTest : ::testing::Test, testing::TestBroker {
  std::shared_ptr<Partition> open_with_record(const std::string& topic) {
    TopicIdPartition id{{Uuid::from_halves(++topics, 1), PartitionId{0}}, StoredTopic{topic}};
    if (replicas.shard_index(id.key) != 0) id.key.partition = PartitionId{1};
    auto log = storage::Log::open(disk, {"/data/" + id.to_string(), {}, id.key.topic_id}, clock);
    PartitionHost host{a, {NodeId{1}}, brokers};
    host.moved = [this](const Partition& moved) { replicas.on(0).partition_moved(moved); };
    const auto partition = std::make_shared<Partition>(id, std::move(host), std::move(*log), 1, Offset{0});
    replicas.on(0).host(partition);
    lead(partition);
    append(partition);
    return partition;
  }

  Task<int> count_measured() {
    int measured = 0;
    const ShardLogSizes::Visit count = [&measured](Partition&) {
      ++measured;
      return std::nullopt;
    };
    co_await sizes.update(count);
    co_return measured;
  }
  int update() { return run(a, count_measured()); }
  std::uint64_t bytes_of(const std::string& prefix) const { return sizes.sums().at(prefix).sizes.disk_bytes; }

  std::uint64_t topics = 0;
  ShardLogSizes sizes{replicas.on(0), NodeId{1}, std::chrono::seconds(20)};
};

TEST_F(ShardLogSizesTest, MeasuresOnlyTheLogThatHasGrown) {
  for (int i = 0; i < 100; ++i) open_with_record("idle__t" + std::to_string(i));
  const auto busy = open_with_record("acme_aes_a_b");
  open_with_record("no_tenant");
  const std::uint64_t one_record = busy->log().disk_bytes();
  EXPECT_EQ(update(), 102);

  append(busy);

  EXPECT_EQ(update(), 1);
  EXPECT_EQ(sizes.sums().size(), 2U);
  EXPECT_EQ(bytes_of("idle__"), 100 * one_record);
  EXPECT_EQ(bytes_of("acme_aes_"), 2 * one_record);
}

TEST_F(ShardLogSizesTest, SubtractsRemovedLogsAlsoAfterManyRemovals) {
  const auto first = open_with_record("acme__a"), second = open_with_record("acme__b");
  update();
  replicas.on(0).forget(first->id().key);
  EXPECT_EQ(update(), 0);
  EXPECT_EQ(bytes_of("acme__"), second->log().disk_bytes());

  replicas.on(0).mark_offline(second->id().key);
  for (std::size_t i = 0; i < ShardReplicas::kRemovalsKeptMax; ++i) {
    replicas.on(0).host(first);
    replicas.on(0).forget(first->id().key);
  }
  update();

  EXPECT_TRUE(sizes.sums().empty());
}

}  // namespace
}  // namespace muir::server
