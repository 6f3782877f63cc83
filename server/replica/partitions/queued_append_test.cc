#include "server/replica/partitions/queued_append.h"

#include <deque>

#include "server/replica/partitions/partition.h"
#include "server/replica/partitions/partitions_testing.h"

namespace muir::server::testing {
namespace {

struct QueuedAppendTest : ::testing::Test, TestBroker {
  QueuedAppend& add(bool all_in_sync = false) {
    OwnedBytes& batch = batches.emplace_back(storage::testing::make_batch({}));
    return queued.emplace_back(QueuedAppend{{batch}, all_in_sync});
  }

  // Submits all appends in one loop turn, and waits for them.
  Task<bool> submit_all(std::shared_ptr<Partition> partition, bool stops = false) {
    for (QueuedAppend& one : queued) partition->appender().submit(one);
    if (stops) {
      partition->stop(ReplicaErrc::unknown_topic_or_partition);
      replicas.at_home_of(partition->id().key).forget(partition->id().key);
    }
    partition.reset();
    for (QueuedAppend& one : queued) co_await one;
    co_return true;
  }

  std::deque<OwnedBytes> batches;
  std::deque<QueuedAppend> queued;
};

TEST_F(QueuedAppendTest, TheAppendsOfOneTurnAreWrittenWithOneCallInTheirOrder) {
  const auto partition = open_leader(0);
  append(partition);
  for (int i = 0; i < 5; ++i) add();
  const std::uint64_t before = disk.operations();

  run(home(partition), submit_all(partition));

  EXPECT_EQ(disk.operations() - before, 1U);
  for (int i = 0; i < 5; ++i) EXPECT_EQ(queued[i].result.info.first_offset, Offset{1 + i});
  EXPECT_EQ(partition->state().high_watermark(), Offset{6});
}

TEST_F(QueuedAppendTest, TooFewReplicasFailOnlyTheAppendsThatNeedThem) {
  const auto partition = open(0, {}, 2);
  lead(partition, {NodeId{1}, NodeId{2}}, {NodeId{1}});
  for (const bool all_in_sync : {false, true, false}) add(all_in_sync);

  run(home(partition), submit_all(partition));

  EXPECT_EQ(queued[0].result.info.first_offset, Offset{0});
  EXPECT_EQ(queued[1].result.error, ReplicaErrc::not_enough_replicas);
  EXPECT_EQ(queued[2].result.info.first_offset, Offset{1});
}

TEST_F(QueuedAppendTest, AnAppendEndsIfItsPartitionIsDeletedInTheSameTurn) {
  auto partition = open_leader(0);
  Shard& shard = home(partition);
  add();

  run(shard, submit_all(std::move(partition), true));

  EXPECT_EQ(queued[0].result.error, ReplicaErrc::unknown_topic_or_partition);
}

TEST_F(QueuedAppendTest, AFailedDiskFailsAllAppendsAndIsReportedOnce) {
  const auto partition = open_leader(0);
  append(partition);
  for (int i = 0; i < 3; ++i) add();
  disk.fail_operation(disk.operations());

  run(home(partition), submit_all(partition));

  for (const QueuedAppend& one : queued) EXPECT_EQ(one.result.error, ReplicaErrc::kafka_storage_error);
  EXPECT_EQ(failures.size(), 1U);
  EXPECT_EQ(partition->state().high_watermark(), Offset{1});
}

}  // namespace
}  // namespace muir::server::testing
