#include "storage/log/recovery/cut_records.h"

#include <gtest/gtest.h>

#include "storage/log/batches_testing.h"
#include "storage/log/files/stray_directories.h"

namespace muir::storage {
namespace {

// The only replica has two segments with five batches each.  The process was killed before any checkpoint.
struct OnlyReplica : ::testing::Test, testing::LogBench {
  static constexpr const char* kFirst = "/data/t-0/00000000000000000000.log";
  static constexpr const char* kLast = "/data/t-0/00000000000000000005.log";

  void SetUp() override {
    is_of_broker = true;
    open();
    for (int i = 0; i < 10; ++i) {
      if (i == 5) {
        ASSERT_TRUE(log->appender().roll().run_inline());
      }
      ASSERT_TRUE(append({}));
    }
    ASSERT_TRUE(log->flusher().flush().run_inline());
    first = disk.content(kFirst);
    last = disk.content(kLast);
    batch_bytes = first.size() / 5;
  }

  OwnedBytes kept(std::int64_t offset, std::string_view suffix = kLogSuffix) const {
    return disk.content(log->recovery().kept_in + "/" + offset_file_name(Offset{offset}, suffix));
  }

  OwnedBytes first, last;
  std::size_t batch_bytes = 0;
};

TEST_F(OnlyReplica, KeepsEverythingAfterAnyFlippedBit) {
  log.reset();
  // The base offset and the leader epoch of a batch have no checksum.
  for (std::size_t byte = wire::kBatchMagicAt; byte < batch_bytes; ++byte) {
    disk.put(kFirst, first);
    disk.put(kLast, last);
    disk.flip_bit(kFirst, batch_bytes + byte, 0);
    open();
    ASSERT_EQ(log->log_end_offset(), Offset{1}) << byte;
    EXPECT_EQ(kept(1, kDamagedSuffix).size(), batch_bytes);
    EXPECT_EQ(kept(2), OwnedBytes(first.begin() + 2 * static_cast<int>(batch_bytes), first.end()));
    EXPECT_EQ(kept(5), last);
    log.reset();
  }
  for (const StrayDirectory& stray : list_stray_directories(disk, "/data").value()) EXPECT_TRUE(stray.kept_at_ms);
}

TEST_F(OnlyReplica, KeepsTheBatchesAfterALengthThatLooksLikeAnUnfinishedWrite) {
  log.reset();
  disk.flip_bit(kLast, 9, 0);
  open();
  EXPECT_FALSE(log->recovery().is_unfinished_write);
  EXPECT_EQ(kept(6).size(), 4 * batch_bytes);
}

TEST_F(OnlyReplica, KeepsNothingOfAnUnfinishedWrite) {
  log.reset();
  disk.lose_last_bytes(kLast, 3);
  open();
  EXPECT_TRUE(log->recovery().is_unfinished_write);
  EXPECT_TRUE(list_stray_directories(disk, "/data").value().empty());
}

TEST_F(OnlyReplica, StartsOnAFullDiskAndReportsWhatItCannotKeep) {
  log.reset();
  recovery_point = Offset{5};
  disk.flip_bit(kLast, batch_bytes - 1, 0);
  disk.fill_between(disk.operations(), disk.operations() + 10'000);
  ASSERT_NO_FATAL_FAILURE(open());
  EXPECT_TRUE(log->recovery().has_failed_to_keep);
}

TEST_F(OnlyReplica, BelievesItsEpochsAgainstTheCheckpointOfItsStart) {
  ASSERT_TRUE(log->retention().increment_log_start_offset(Offset{2}).run_inline());
  for (const bool is_clean : {false, true}) {
    for (const int wrong : {3, 10, 90}) {
      if (is_clean) close();
      log.reset();
      log_start_offset = Offset{wrong};
      open(is_clean);
      EXPECT_EQ(log->log_start_offset(), Offset{2});
      EXPECT_EQ(log->log_end_offset(), Offset{10});
      EXPECT_EQ(log->recovery().mended, "log-start-offset-checkpoint");
    }
  }
}

TEST_F(OnlyReplica, KeepsItsSegmentsIfNothingConfirmsAStartBeyondThem) {
  log.reset();
  ASSERT_TRUE(disk.remove("/data/t-0/leader-epoch-checkpoint").get());
  log_start_offset = Offset{90};
  open();
  EXPECT_EQ(log->log_end_offset(), Offset{90});
  EXPECT_EQ(kept(0), first);
  EXPECT_EQ(kept(5), last);
}

TEST_F(OnlyReplica, BelievesItsSnapshotAgainstTheRecoveryPointOfACleanStop) {
  ASSERT_TRUE(replicate(testing::make_batch({.base_offset = 20, .leader_epoch = 0})));
  close();
  recovery_point = Offset{7};
  open(true);
  EXPECT_EQ(log->log_end_offset(), Offset{21});
}

}  // namespace
}  // namespace muir::storage
