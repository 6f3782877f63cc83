#include "storage/log/recovery/lost_records.h"

#include <gtest/gtest.h>

#include "storage/log/batches_testing.h"
#include "storage/log/files/clean_shutdown_file.h"
#include "storage/log/files/log_directory.h"

namespace muir::storage {
namespace {

using PartitionNames = std::set<PartitionName>;

const PartitionName kName{"t", PartitionId{0}};

// A cleanly stopped log with several segments.
struct LostRecordsTest : ::testing::Test, testing::LogBench {
  void SetUp() override {
    config.segment_bytes = 700;
    config.index_interval_bytes = 100;
    open();
    for (int i = 0; i < 14; ++i) ASSERT_TRUE(append({.records = 3}));
    ASSERT_GE(log->segment_count(), 3u);
    close();
    ASSERT_TRUE(write_offset_checkpoint(disk, "/data", kRecoveryPointCheckpoint, {{kName, Offset{42}}}).run_inline());
    ASSERT_TRUE(write_clean_shutdown(disk, "/data", 7).run_inline());
  }

  std::string last_file(std::string_view suffix) const {
    std::string last;
    for (const std::string& path : disk.paths())
      if (path.ends_with(suffix)) last = std::max(last, path);
    return last;
  }

  LostRecords find() { return find_lost_records(disk, "/data"); }
};

TEST_F(LostRecordsTest, AnIntactLogHasLostNothing) {
  EXPECT_EQ(find().present, PartitionNames{kName});
  EXPECT_EQ(find().shortened, PartitionNames{});
  EXPECT_EQ(find().missing, PartitionNames{});
}

TEST_F(LostRecordsTest, FindsALostEndOfEveryLength) {
  const std::string path = last_file(".log");
  ASSERT_FALSE(disk.content(path).empty());
  while (!disk.content(path).empty()) {
    disk.lose_last_bytes(path, 1);
    EXPECT_EQ(find().shortened, PartitionNames{kName}) << disk.content(path).size();
  }
}

TEST_F(LostRecordsTest, FindsAnEndOfZeros) {
  OwnedBytes bytes = disk.content(last_file(".log"));
  std::fill(bytes.end() - 30, bytes.end(), std::byte{0});
  disk.put(last_file(".log"), bytes);
  EXPECT_EQ(find().shortened, PartitionNames{kName});
}

TEST_F(LostRecordsTest, FindsMissingSegments) {
  while (!last_file(".log").empty()) {
    ASSERT_TRUE(disk.remove(last_file(".log")).get());
    EXPECT_EQ(find().shortened, PartitionNames{kName});
  }
}

TEST_F(LostRecordsTest, FindsAMissingDirectory) {
  ASSERT_TRUE(remove_partition_directory(disk, "/data/t-0").run_inline());
  EXPECT_EQ(find().missing, PartitionNames{kName});
}

TEST_F(LostRecordsTest, AFutureLogIsNoMissingOne) {
  const std::string future = unique_directory_name("t", PartitionId{0}, kFutureDirSuffix);
  ASSERT_TRUE(disk.rename("/data/t-0", "/data/" + future).get());
  EXPECT_EQ(find().missing, PartitionNames{});
}

TEST_F(LostRecordsTest, ADamagedIndexIsNoLoss) {
  disk.put(last_file(".index"), OwnedBytes{std::byte{0}, std::byte{0}, std::byte{0}, std::byte{5}});
  EXPECT_EQ(find().shortened, PartitionNames{});
}

TEST_F(LostRecordsTest, UsesTheHighWatermarkWithoutARecoveryPoint) {
  ASSERT_TRUE(disk.rename("/data/recovery-point-offset-checkpoint", "/data/replication-offset-checkpoint").get());
  EXPECT_EQ(find().shortened, PartitionNames{});
  disk.lose_last_bytes(last_file(".log"), 1);
  EXPECT_EQ(find().shortened, PartitionNames{kName});
}

TEST_F(LostRecordsTest, LeavesACrashToRecovery) {
  ASSERT_TRUE(remove_clean_shutdown(disk, "/data").run_inline());
  disk.lose_last_bytes(last_file(".log"), 1);
  EXPECT_EQ(find().shortened, PartitionNames{});
}

}  // namespace
}  // namespace muir::storage
