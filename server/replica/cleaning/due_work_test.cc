#include "server/replica/cleaning/due_work.h"

#include <gtest/gtest.h>

#include "server/replica/partitions/partitions_testing.h"

namespace muir::server {
namespace {

using std::chrono::milliseconds;

// One partition that a test uses, beside many idle ones on its shard.  Each has a record of a producer.
struct DueWork : ::testing::Test, testing::TestBroker {
  static constexpr int kIdlePartitions = 100;

  DueWork() {
    for (int i = 1; i <= kIdlePartitions; ++i) {
      const auto idle = open(2 * i);
      lead(idle, both, both);
      produce(idle);
      fetch(idle, 1);
    }
  }

  void produce(const std::shared_ptr<Partition>& partition, std::int32_t sequence = 0) {
    OwnedBytes batch = storage::testing::make_batch(
        {.timestamp = clock.wall_ms(), .producer_id = 7, .producer_epoch = 0, .base_sequence = sequence});
    ASSERT_FALSE(run(shard, partition->appender().append(batch, false, storage::AppendOrigin::client)).error);
  }
  void fetch(const std::shared_ptr<Partition>& partition, std::int64_t offset) {
    ASSERT_TRUE(read(partition, offset, {FetchIsolation::log_end, true, NodeId{2}, 102}));
  }

  // Returns how many partitions a round visits.
  Task<std::uint64_t> count_visits(Task<void> (*work)(DuePartitions&)) {
    const std::uint64_t before = due.visits();
    co_await work(due);
    co_return due.visits() - before;
  }
  std::uint64_t round_of(Task<void> (*work)(DuePartitions&)) { return run(shard, count_visits(work)); }

  const std::vector<NodeId> both{NodeId{1}, NodeId{2}};
  const PartitionKey key{topic_id, PartitionId{0}};
  Shard& shard = replicas.home_of(key);
  ShardReplicas& hosted = replicas.at_home_of(key);
  DuePartitions due{hosted};
};

TEST_F(DueWork, TheIsrCheckVisitsOnlyAPartitionWhoseFollowerLags) {
  const auto partition = open(0);
  lead(partition, both, both);
  produce(partition);
  EXPECT_EQ(round_of(check_due_isrs), kIdlePartitions + 1U);
  pass(milliseconds{15'000});
  EXPECT_EQ(round_of(check_due_isrs), 1U);
  EXPECT_TRUE(proposals.empty());

  pass(milliseconds{15'001});

  EXPECT_EQ(round_of(check_due_isrs), 1U);
  EXPECT_EQ(proposals.size(), 1U);
}

TEST_F(DueWork, TheIsrCheckFindsAFollowerThatHasLostRecordsOfAnIdlePartition) {
  const auto partition = open(0);
  lead(partition, both, both);
  produce(partition);
  fetch(partition, 1);
  round_of(check_due_isrs);
  ASSERT_EQ(round_of(check_due_isrs), 0U);

  fetch(partition, 0);
  pass(milliseconds{30'001});

  EXPECT_EQ(round_of(check_due_isrs), 1U);
  EXPECT_EQ(proposals.size(), 1U);
}

TEST_F(DueWork, RetentionVisitsAnIdleLogOnlyWhenItsRecordsExpire) {
  const auto partition = open(0, {.retention_ms = 1000});
  lead(partition);
  produce(partition);
  round_of(apply_due_retention);
  pass(milliseconds{999});
  EXPECT_EQ(round_of(apply_due_retention), 0U);

  pass(milliseconds{2});

  EXPECT_EQ(round_of(apply_due_retention), 1U);
  EXPECT_EQ(partition->log().log_start_offset(), Offset{1});
  round_of(apply_due_retention);
  EXPECT_EQ(round_of(apply_due_retention), 0U);
}

TEST_F(DueWork, RetentionRepeatsADeletionThatFailedOnAFullDisk) {
  const auto partition = open(0, {.retention_bytes = 0, .retention_ms = -1});
  round_of(apply_due_retention);
  lead(partition);
  produce(partition);
  disk.fill_between(disk.operations(), disk.operations() + 1000);
  round_of(apply_due_retention);
  ASSERT_EQ(partition->log().log_start_offset(), Offset{0});

  disk.heal();

  EXPECT_EQ(round_of(apply_due_retention), 1U);
  EXPECT_EQ(partition->log().log_start_offset(), Offset{1});
}

TEST_F(DueWork, SegmentsBelowTheLogStartLeaveAChoreForTheirFiles) {
  const auto partition = open(0, {.segment_bytes = 100});
  lead(partition);
  for (std::int32_t sequence = 0; sequence < 2; ++sequence) produce(partition, sequence);
  ASSERT_TRUE(run(shard, partition->upkeep().delete_records(Offset{1}, after(1000))));
  hosted.take_those_with_timed_chores();

  round_of(apply_due_retention);

  EXPECT_EQ(partition->log().segment_count(), 1U);
  EXPECT_EQ(hosted.take_those_with_timed_chores().size(), 1U);
}

TEST_F(DueWork, ProducerExpiryVisitsAnIdleLogOnlyWhenAProducerExpires) {
  const auto partition = open(0, {.producer_id_expiration_ms = 1000});
  lead(partition);
  produce(partition);
  round_of(expire_due_producers);
  pass(milliseconds{999});
  EXPECT_EQ(round_of(expire_due_producers), 0U);

  pass(milliseconds{1});

  EXPECT_EQ(round_of(expire_due_producers), 1U);
  EXPECT_EQ(partition->log().appender().producer_count(), 0U);
}

TEST_F(DueWork, AVerificationWithoutAnAppendExpires) {
  const auto partition = open(0, {.producer_id_expiration_ms = 1000});
  lead(partition);
  round_of(expire_due_producers);
  ASSERT_TRUE(partition->appender().begin_verification({ProducerId{7}, 0, 0, true}));
  round_of(expire_due_producers);
  ASSERT_EQ(partition->log().appender().producer_count(), 1U);

  pass(milliseconds{1001});
  round_of(expire_due_producers);

  EXPECT_EQ(partition->log().appender().producer_count(), 0U);
}

TEST_F(DueWork, ARemovedPartitionLeavesNoReminderAlsoAfterManyRemovals) {
  round_of(apply_due_retention);
  ASSERT_EQ(due.reminders(), std::size_t{kIdlePartitions});
  hosted.forget({topic_id, PartitionId{2}});
  EXPECT_EQ(round_of(apply_due_retention), 0U);
  EXPECT_EQ(due.reminders(), kIdlePartitions - 1U);

  const std::uint64_t seen = hosted.moves();
  hosted.forget({topic_id, PartitionId{4}});
  const auto passing = open(0);
  for (std::size_t i = 0; i < ShardReplicas::kRemovalsKeptMax; ++i) {
    hosted.host(passing);
    hosted.forget(key);
  }

  EXPECT_FALSE(hosted.removed_since(seen));
  EXPECT_EQ(round_of(apply_due_retention), 0U);
  EXPECT_EQ(due.reminders(), kIdlePartitions - 2U);
}

}  // namespace
}  // namespace muir::server
