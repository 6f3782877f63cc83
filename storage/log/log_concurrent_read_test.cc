// Tests reads that run while the log is being truncated, compacted or deleted.
#include <functional>

#include <gtest/gtest.h>

#include "storage/disk/held_disk_testing.h"
#include "storage/log/cleaning_testing.h"
#include "wire/base/task_group.h"

namespace muir::storage::testing {
namespace {

constexpr Offset kCommitted{2};

std::unique_ptr<Log> open_on(Disk& disk, const LogBench& bench) {
  LogOpenParams params;
  params.directory = "/data/t-0";
  params.config = bench.config;
  return Log::open(disk, std::move(params), bench.clock).value();
}

struct LogTruncation : ::testing::Test, LogBench {
  ~LogTruncation() override { held.release_all(); }

  void SetUp() override { log = open_on(held, *this); }

  // Appends four batches, and commits the first two.
  void fill(const BatchSpec& first = {}) {
    ASSERT_TRUE(append(first));
    for (int i = 0; i < 3; ++i) ASSERT_TRUE(append({}));
    log->set_high_watermark(kCommitted);
  }

  template <class T>
  static Task<void> expect_success(Task<Result<T>> task) {
    const auto result = co_await task;
    EXPECT_TRUE(result) << error_text(result.error());
  }

  // Calls `look` each time that `truncation` waits for the disk.
  template <class T>
  void during(Task<Result<T>> truncation, const std::function<void()>& look) {
    held.hold();
    held.hold_opens();
    held.hold_changes();
    tasks.spawn("truncation", expect_success(std::move(truncation)));
    ASSERT_GT(held.held(), 0u);
    while (held.held() > 0) {
      look();
      held.release_one();
    }
    held.release_all();
  }

  Task<void> read_committed_records() {
    const auto slice = co_await log->reader().read(Offset{0}, 1 << 20, true, kCommitted);
    sizes_read.push_back(slice ? slice->bytes.size_bytes : 0);
  }

  HeldDisk held{disk};
  TaskGroup tasks;
  std::vector<std::uint64_t> sizes_read;
};

TEST_F(LogTruncation, GivesNoReaderTheRecordsThatItRemoves) {
  fill();
  std::size_t readers = 0;

  during(log->truncator().truncate_to(kCommitted), [&] {
    ++readers;
    tasks.spawn("read", read_committed_records());
  });

  EXPECT_EQ(sizes_read, std::vector<std::uint64_t>(readers, 2 * make_batch({}).size()));
}

TEST_F(LogTruncation, KeepsAnOpenTransactionUnstableWhileProducersAreReplayed) {
  ASSERT_TRUE(append({}));
  ASSERT_TRUE(log->appender().roll().run_inline());
  ASSERT_TRUE(disk.remove("/data/t-0/00000000000000000001.snapshot").get());  // The replay waits to write it again.
  fill({.producer_id = 7, .producer_epoch = 0, .base_sequence = 0, .is_transactional = true});

  during(log->truncator().truncate_to(kCommitted), [&] { EXPECT_EQ(log->last_stable_offset(), Offset{1}); });

  EXPECT_EQ(log->last_stable_offset(), Offset{1});
}

TEST_F(LogTruncation, LeavesTheLogASegmentWhileEverythingIsRemoved) {
  fill();

  during(log->truncator().truncate_fully_and_start_at(Offset{10}), [&] {
    ASSERT_GT(log->segment_count(), 0u);
    tasks.spawn("newest", expect_success(log->reader().offset_of_max_timestamp()));
    tasks.spawn("by time", expect_success(log->reader().offset_for_timestamp(0)));
  });

  EXPECT_EQ(log->log_start_offset(), Offset{10});
}

// A leader on a full disk hands over, and then has to remove what it did not commit.
TEST_F(LogTruncation, NeedsNoSpaceWithOrWithoutAReader) {
  fill();
  disk.set_capacity(0);

  ASSERT_TRUE(log->truncator().truncate_to(Offset{3}).run_inline());
  const auto being_sent = log->reader().read(Offset{0}, 1 << 20, true, kCommitted).get();
  ASSERT_TRUE(being_sent);
  ASSERT_TRUE(log->truncator().truncate_to(kCommitted).run_inline());

  EXPECT_FALSE(log->is_offline());
  EXPECT_EQ(read(Offset{0}).value().size(), 2 * make_batch({}).size());
  for (const std::string& path : disk.paths()) EXPECT_FALSE(path.ends_with(".cleaned")) << path;
}

Task<void> read_from_start(Log* log, std::optional<Result<LogSlice>>* into) {
  auto slice = co_await log->reader().read(Offset{0}, 1 << 20, true, log->log_end_offset());
  into->emplace(std::move(slice));
}

TEST(LogCompaction, GivesAReadThatItOvertakesTheCleanedRecords) {
  CleaningBench bench;
  bench.open();
  for (const char* value : {"old", "new"}) ASSERT_TRUE(bench.put("key", value));
  ASSERT_TRUE(bench.log->appender().roll().run_inline());
  bench.close();
  HeldDisk held(bench.disk);
  bench.log = open_on(held, bench);
  bench.log->set_high_watermark(bench.log->log_end_offset());
  TaskGroup tasks;
  std::optional<Result<LogSlice>> slice;
  held.hold_opens();
  tasks.spawn("read", read_from_start(bench.log.get(), &slice));
  ASSERT_EQ(held.held(), 1u);
  held.stop_holding();

  EXPECT_TRUE(bench.clean());
  held.release_all();

  ASSERT_TRUE(slice && *slice);
  EXPECT_EQ((*slice)->base_offset, Offset{1});
  EXPECT_GT((*slice)->bytes.size_bytes, 0u);
}

Task<void> delete_log(Log* log) {
  const auto deleted = co_await log->mark_deleted();
  EXPECT_TRUE(deleted);
}

TEST(LogDeletion, AReadDuringTheRenameIsNoFailureOfTheDisk) {
  CleaningBench bench;
  bench.open();
  ASSERT_TRUE(bench.put("key", "value"));
  bench.close();
  HeldDisk held(bench.disk);
  bench.log = open_on(held, bench);
  TaskGroup tasks;
  std::optional<Result<LogSlice>> slice;
  held.hold_changes();
  tasks.spawn("deletion", delete_log(bench.log.get()));
  ASSERT_EQ(held.held(), 1u);

  tasks.spawn("read", read_from_start(bench.log.get(), &slice));
  held.release_all();

  ASSERT_TRUE(slice);
  EXPECT_EQ(slice->error(), Errc::closed);
  EXPECT_FALSE(bench.log->is_offline());
  bench.log.reset();
}

}  // namespace
}  // namespace muir::storage::testing
