#include "storage/log/recovery/epoch_check.h"

#include <gtest/gtest.h>

#include "storage/log/batches/unprotected_fields.h"
#include "storage/log/batches_testing.h"
#include "storage/log/files/checkpoint_file.h"

namespace muir::storage {
namespace {

TEST(StoredEpochs, AWrongChecksumKeepsThemFromOverwritingABatchWithoutNeighbours) {
  testing::LogBench bench;
  bench.is_of_broker = bench.has_other_copy = bench.config.cleanup_compact = true;
  bench.open();
  const OwnedBytes lone = testing::make_batch({.records = 1, .base_offset = 4, .leader_epoch = 0});
  ASSERT_TRUE(bench.replicate(testing::make_batch({.records = 1, .base_offset = 0, .leader_epoch = 0})));
  ASSERT_TRUE(bench.replicate(lone));
  for (const int offset : {5, 6}) {
    ASSERT_TRUE(bench.log->appender().roll().run_inline());
    ASSERT_TRUE(bench.replicate(testing::make_batch({.records = 1, .base_offset = offset, .leader_epoch = 3})));
  }
  bench.close();
  ASSERT_TRUE(write_text(bench.disk, "/data/t-0/leader-epoch-checkpoint", "0\n2\n0 0\n3 4\n").run_inline());

  bench.open(true);

  EXPECT_EQ(bench.log->leader_epochs().epoch_for_offset(Offset{4}), Epoch{0});
  EXPECT_EQ(*bench.read(Offset{4}), lone);
}

TEST(StoredEpochs, AnOldFileIsNoticedAlsoIfTheSegmentBeforeTheActiveOneIsLost) {
  testing::LogBench bench;
  bench.is_of_broker = bench.has_other_copy = true;
  bench.open();
  for (const int epoch : {0, 3, 4, 4, 4}) {
    ASSERT_TRUE(bench.log->appender().roll().run_inline());
    const std::int64_t offset = bench.log->log_end_offset().value;
    ASSERT_TRUE(bench.replicate(testing::make_batch({.records = 1, .base_offset = offset, .leader_epoch = epoch})));
  }
  const OwnedBytes second = *bench.read(Offset{1});
  bench.close();
  ASSERT_TRUE(write_text(bench.disk, "/data/t-0/leader-epoch-checkpoint", "0\n1\n0 0\n").run_inline());
  ASSERT_TRUE(bench.disk.remove("/data/t-0/" + offset_file_name(Offset{3}, kLogSuffix)).get());

  bench.open();

  EXPECT_EQ(bench.log->leader_epochs().epoch_for_offset(Offset{1}), Epoch{3});
  EXPECT_EQ(*bench.read(Offset{1}), second);
}

// The replica has three batches of epoch 0 and one of epoch 1, all synced.
struct LogThatLosesItsEnd : ::testing::Test, testing::LogBench {
  void SetUp() override {
    is_of_broker = has_other_copy = true;
    open();
    for (const int epoch : {0, 0, 0, 1}) ASSERT_TRUE(replicate(next_batch(epoch)));
    ASSERT_TRUE(log->flusher().flush().run_inline());
    batch_bytes = next_batch(0).size();
    crash();
    disk.lose_last_bytes(segment, 2 * batch_bytes);
  }

  OwnedBytes next_batch(int epoch) const {
    return testing::make_batch({.records = 1, .base_offset = log->log_end_offset().value, .leader_epoch = epoch});
  }

  void give_last_batch_epoch(Epoch epoch) {
    const FilePtr file = disk.open(segment, OpenMode::read_write).get().value();
    ASSERT_TRUE(overwrite_leader_epoch(file, static_cast<std::uint32_t>(batch_bytes), epoch).run_inline());
  }

  const std::string segment = "/data/t-0/" + offset_file_name(Offset{0}, kLogSuffix);
  std::size_t batch_bytes = 0;
};

TEST_F(LogThatLosesItsEnd, DoesNotClaimALaterEpochByADamagedLastBatch) {
  give_last_batch_epoch(Epoch{2});
  open();

  EXPECT_EQ(log->leader_epochs().latest_epoch(), Epoch{0});
  EXPECT_EQ(log->log_end_offset(), Offset{1});
}

TEST_F(LogThatLosesItsEnd, KeepsSuchABatchOfAnotherBroker) {
  give_last_batch_epoch(Epoch{2});
  remove_mark();
  open();

  EXPECT_EQ(log->leader_epochs().latest_epoch(), Epoch{2});
  EXPECT_EQ(log->log_end_offset(), Offset{2});
}

TEST_F(LogThatLosesItsEnd, KeepsTheFirstBatchOfANewEpochInTheNextCrash) {
  open();
  ASSERT_EQ(log->log_end_offset(), Offset{2});
  ASSERT_TRUE(replicate(next_batch(2)));
  ASSERT_TRUE(disk.open(segment, OpenMode::read_write).get().value()->sync_data().get());
  crash();
  open();

  EXPECT_EQ(log->leader_epochs().latest_epoch(), Epoch{2});
  EXPECT_EQ(log->log_end_offset(), Offset{3});
}

}  // namespace
}  // namespace muir::storage
