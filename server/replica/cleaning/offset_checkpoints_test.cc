#include "server/replica/cleaning/offset_checkpoints.h"

#include <cerrno>

#include <gtest/gtest.h>

#include "server/replica/partitions/partitions_testing.h"

namespace muir::server {
namespace {

struct OffsetCheckpointsTest : ::testing::Test, testing::TestBroker {
  static constexpr std::size_t kPartitions = 100;

  OffsetCheckpointsTest() {
    for (std::size_t index = 1; index < kPartitions; ++index) open_leader(static_cast<int>(index));
    write(checkpoints.write_high_watermarks());
    write(checkpoints.write_log_offsets());
  }

  static Task<bool> until_written(Task<void> writing) {
    co_await writing;
    co_return true;
  }
  void write(Task<void> writing) { run(a, until_written(std::move(writing))); }

  storage::OffsetCheckpoint stored(OffsetFile file) {
    return storage::read_offset_checkpoint(disk, "/data", name_of(file)).run_inline().value();
  }

  const storage::PartitionName name{"t", PartitionId{0}};
  const std::shared_ptr<Partition> busy = open_leader(0);
  const std::unique_ptr<LogManager> logs =
      *LogManager::start(disk, {{{"/data", Uuid::from_halves(9, 1)}}, {}, 0}, clock);
  OffsetCheckpoints checkpoints{replicas, *logs};
};

TEST_F(OffsetCheckpointsTest, ReadsOnlyTheBusyPartitionAndWritesOnlyTheFileThatHasChanged) {
  ASSERT_EQ(checkpoints.visits(), kPartitions);
  append(busy, 3);

  write(checkpoints.write_high_watermarks());
  const std::uint64_t operations = disk.operations();
  write(checkpoints.write_log_offsets());
  write(checkpoints.write_high_watermarks());

  EXPECT_EQ(disk.operations(), operations);
  EXPECT_EQ(checkpoints.visits(), kPartitions + 1);
  EXPECT_EQ(stored(OffsetFile::high_watermarks).size(), kPartitions);
  EXPECT_EQ(stored(OffsetFile::high_watermarks).at(name), Offset{3});
}

TEST_F(OffsetCheckpointsTest, RepeatsAWriteThatFailedAlthoughNothingMoves) {
  append(busy, 3);
  disk.fail_operation(disk.operations(), ENOSPC);
  write(checkpoints.write_high_watermarks());
  ASSERT_EQ(stored(OffsetFile::high_watermarks).at(name), Offset{0});

  write(checkpoints.write_high_watermarks());

  EXPECT_EQ(stored(OffsetFile::high_watermarks).at(name), Offset{3});
}

TEST_F(OffsetCheckpointsTest, ACleanStopWritesTheRecoveryPointsOfClosedLogs) {
  append(busy, 3);
  write(checkpoints.write_log_offsets());
  ASSERT_TRUE(run(home(busy), busy->close()));

  write(checkpoints.write_all());

  EXPECT_EQ(stored(OffsetFile::recovery_points).at(name), Offset{3});
}

// The partition asks for the checkpoint before its loop turn ends.
TEST_F(OffsetCheckpointsTest, ATruncationLowersTheHighWatermarkFirstAndTheRecoveryPointBeforeItReturns) {
  const int on_first_shard = 1000 + static_cast<int>(replicas.shard_index({topic_id, PartitionId{1000}}));
  const TopicIdPartition id{{topic_id, PartitionId{on_first_shard}}, StoredTopic{"t"}};
  const storage::PartitionName truncated{"t", id.key.partition};
  Shard& shard = replicas.home_of(id.key);
  ShardReplicas& hosted = replicas.at_home_of(id.key);
  PartitionHost host{shard, {NodeId{1}}, brokers};
  host.moved = [&hosted](const Partition& moved) { hosted.partition_moved(moved); };
  auto log = storage::Log::open(disk, {"/data/" + id.to_string(), {.flush_messages = 1}, topic_id}, clock);
  const storage::Log* opened = log->get();
  std::vector<std::pair<Offset, Offset>> ends_and_watermarks;
  host.truncated = [&]() -> Task<void> {
    co_await checkpoints.write_log_offsets();
    ends_and_watermarks.emplace_back(opened->log_end_offset(), stored(OffsetFile::high_watermarks).at(truncated));
  };
  const auto partition = std::make_shared<Partition>(id, std::move(host), std::move(*log), 1, Offset{0});
  hosted.host(partition);
  lead(partition);
  for (int i = 0; i < 3; ++i) append(partition);
  follow(partition, 1);
  write(checkpoints.write_log_offsets());
  ASSERT_EQ(stored(OffsetFile::recovery_points).at(truncated), Offset{3});

  ASSERT_TRUE(run(shard, partition->follower().truncate_to(Offset{1}, Epoch{1})));

  EXPECT_EQ(stored(OffsetFile::recovery_points).at(truncated), Offset{1});
  EXPECT_EQ(ends_and_watermarks, (std::vector{std::pair(Offset{3}, Offset{1}), std::pair(Offset{1}, Offset{1})}));

  // A log begins again below its start if the leader's log starts within a batch.
  ASSERT_TRUE(run(shard, partition->follower().restart_at(Offset{14}, Epoch{1})));
  ends_and_watermarks.clear();
  ASSERT_TRUE(run(shard, partition->follower().restart_at(Offset{13}, Epoch{1})));

  EXPECT_EQ(ends_and_watermarks, (std::vector{std::pair(Offset{14}, Offset{0}), std::pair(Offset{13}, Offset{13})}));
}

TEST_F(OffsetCheckpointsTest, AnIdleLogReturnsToTheFilesAfterAnEarlierLogOfItsNameHasLeftThem) {
  logs->deleted("/data/t-0", "", clock.now());
  append(busy, 3);
  write(checkpoints.write_high_watermarks());
  write(checkpoints.write_log_offsets());
  ASSERT_FALSE(stored(OffsetFile::high_watermarks).contains(name));

  write(checkpoints.write_high_watermarks());

  EXPECT_EQ(stored(OffsetFile::high_watermarks).at(name), Offset{3});
}

}  // namespace
}  // namespace muir::server
