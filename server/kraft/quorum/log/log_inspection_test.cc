#include "server/kraft/quorum/log/log_inspection.h"

#include <map>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "server/errors/quorum_errc.h"
#include "server/kraft/quorum/log/synced_end_file.h"
#include "server/kraft/quorum/quorum_testing.h"

namespace muir::server {
namespace {

constexpr int kRecords = 80;  // Three segments.

// The log has a directory of its own, so there is no .kafka_cleanshutdown in any case.
enum class Stop { clean, crash };

class DamagedMetadataLog : public ::testing::TestWithParam<Stop> {
 protected:
  void SetUp() override {
    world_.format();
    ASSERT_TRUE(world_.start());
    for (int i = 0; i < kRecords; ++i) {
      ASSERT_TRUE(world_.append());
      world_.settle();
    }
    ASSERT_EQ(segments().size(), 3U);
    batch_bytes_ = read_batch(disk().content(segments().back()))->size_bytes;
  }

  // After a kill everything that was written is still there.
  void stop() {
    if (GetParam() == Stop::clean) {
      ASSERT_TRUE(world_.stop());
      return;
    }
    const auto written = files();
    world_.crash();
    for (const auto& [path, bytes] : written) disk().put(path, bytes);
  }

  storage::FaultyDisk& disk() { return world_.disk(); }

  std::vector<std::string> segments() {
    std::vector<std::string> paths = disk().paths();
    std::erase_if(paths, [](const std::string& path) { return !path.ends_with(".log"); });
    return paths;
  }

  std::map<std::string, OwnedBytes> files() {
    std::map<std::string, OwnedBytes> all;
    for (const std::string& path : disk().paths())
      if (path.starts_with(std::string(QuorumWorld::kDirectory) + "/")) all[path] = disk().content(path);
    return all;
  }

  void expect_refusal(const std::string& words) {
    const auto before = files();
    ASSERT_FALSE(world_.start());
    EXPECT_EQ(world_.end(), make_error_code(QuorumErrc::damaged_log));
    EXPECT_TRUE(files() == before) << "a refused start changes nothing";
    const std::string message = explain_open_failure(disk(), QuorumWorld::kDirectory, *world_.end());
    EXPECT_NE(message.find(words), std::string::npos) << message;
  }

  void expect_all_records() {
    ASSERT_TRUE(world_.start()) << world_.end()->message();
    EXPECT_EQ(std::ssize(world_.state()), kRecords);
  }

  QuorumWorld world_;
  std::size_t batch_bytes_ = 0;
};

TEST_P(DamagedMetadataLog, IsRefusedForAnyByteOfABatchThatMatters) {
  stop();
  for (const std::string& path : segments()) {
    const std::size_t size = disk().content(path).size();
    for (const std::size_t batch : {size - 3 * batch_bytes_, size - batch_bytes_}) {
      for (std::size_t byte = 0; byte < batch_bytes_; ++byte) {
        SCOPED_TRACE(::testing::Message() << path << " at " << batch + byte);
        disk().flip_bit(path, batch + byte, 0);
        ASSERT_NO_FATAL_FAILURE(expect_refusal("has no intact batch at position"));
        disk().flip_bit(path, batch + byte, 0);
      }
    }
  }
  expect_all_records();
}

TEST_P(DamagedMetadataLog, IsRefusedIfItHasLostAPartOfItsLastBatch) {
  stop();
  disk().lose_last_bytes(segments().back(), 5);
  expect_refusal("was written up to offset 83");
}

TEST_P(DamagedMetadataLog, IsRefusedIfItHasLostWholeBatches) {
  stop();
  disk().lose_last_bytes(segments().back(), 2 * batch_bytes_);
  expect_refusal("it ends at offset 81, but was written up to offset 83");
}

TEST_P(DamagedMetadataLog, IsRefusedIfAnOlderSegmentHasLostItsEnd) {
  stop();
  disk().lose_last_bytes(segments().front(), batch_bytes_);
  expect_refusal("the records before");
}

TEST_P(DamagedMetadataLog, IsRefusedWithoutASegmentInTheMiddle) {
  stop();
  ASSERT_TRUE(disk().remove(segments()[1]).get());
  expect_refusal("the records before");
}

TEST_P(DamagedMetadataLog, IsRefusedWithoutItsLastSegments) {
  stop();
  while (!segments().empty()) {
    ASSERT_TRUE(disk().remove(segments().back()).get());
    expect_refusal("was written up to offset 83");
  }
}

TEST_P(DamagedMetadataLog, IsRefusedWithoutItsFirstSegment) {
  stop();
  ASSERT_TRUE(disk().remove(segments().front()).get());
  EXPECT_FALSE(world_.start());
  EXPECT_EQ(world_.end(), make_error_code(QuorumErrc::missing_snapshot));
}

TEST_P(DamagedMetadataLog, IsRefusedIfTheDamageIsBelowASnapshotThatRecordsFollow) {
  ASSERT_TRUE(world_.snapshot());
  ASSERT_TRUE(world_.append());
  world_.settle();
  stop();
  disk().flip_bit(segments().back(), batch_bytes_ - 1, 0);
  expect_refusal("has no intact batch at position 0");
}

TEST_P(DamagedMetadataLog, IsOpenedIfOnlyATornWriteFollowsTheSyncedRecords) {
  stop();
  OwnedBytes bytes = disk().content(segments().back());
  bytes.resize(bytes.size() + batch_bytes_ / 2, std::byte{1});
  disk().put(segments().back(), bytes);
  expect_all_records();
}

TEST_P(DamagedMetadataLog, IsCutIfTheOperatorAcceptsTheLoss) {
  stop();
  const std::string second = segments()[1];
  const Offset damaged = read_batch(disk().content(second))->end_offset;
  disk().flip_bit(second, 2 * batch_bytes_ - 1, 0);
  {
    MetadataLog::Params params;
    params.directory = QuorumWorld::kDirectory;
    params.truncates_damage = true;
    const auto log = MetadataLog::open(disk(), params, world_.clock());
    ASSERT_TRUE(log);
    EXPECT_EQ((*log)->end_offset(), damaged);
    ASSERT_TRUE((*log)->close().run_inline());
  }
  ASSERT_TRUE(world_.start());
  EXPECT_EQ(std::ssize(world_.state()), damaged.value - 3);
}

// Apache Kafka and earlier releases do not say how far they have synced.
TEST_P(DamagedMetadataLog, IsRefusedWithoutAnyFileThatHasItsEnd) {
  stop();
  for (const std::string& path : disk().paths()) {
    const bool has_end = path.ends_with(kSyncedEndFile) || path.ends_with(".snapshot");
    ASSERT_TRUE(!has_end || disk().remove(path).get());
  }
  const std::size_t size = disk().content(segments().back()).size();
  disk().flip_bit(segments().back(), size - batch_bytes_ - 1, 0);
  expect_refusal("has no intact batch at position");
}

TEST_P(DamagedMetadataLog, IsOpenedIfOnlyTheFileWithItsEndIsDamaged) {
  stop();
  disk().put(std::string(QuorumWorld::kDirectory) + "/" + std::string(kSyncedEndFile), OwnedBytes(41, std::byte{'9'}));
  expect_all_records();
}

INSTANTIATE_TEST_SUITE_P(After, DamagedMetadataLog, ::testing::Values(Stop::clean, Stop::crash),
                         [](const auto& stop) { return stop.param == Stop::clean ? "ACleanStop" : "AKill"; });

TEST(SyncedEndFile, DoesNotCountAfterAnotherProgramHasFollowedALaterLeader) {
  QuorumWorld world;
  world.format();
  ASSERT_TRUE(world.start());
  ASSERT_TRUE(world.stop());
  ASSERT_TRUE(world.start());
  ASSERT_TRUE(world.stop());
  const auto starts_after = [&world](Epoch epoch) {
    EXPECT_TRUE(SyncedEndFile(world.disk(), QuorumWorld::kDirectory).raise({Offset{1000}, epoch}).run_inline());
    return world.start();
  };

  EXPECT_FALSE(starts_after(Epoch{2}));
  EXPECT_TRUE(starts_after(Epoch{1}));
}

}  // namespace
}  // namespace muir::server
