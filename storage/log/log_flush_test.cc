// What a Log promises when a sync takes its time, and other things happen meanwhile.
#include <gtest/gtest.h>

#include "storage/disk/held_disk_testing.h"
#include "storage/log/batches_testing.h"
#include "wire/base/task_group.h"

namespace muir::storage::testing {
namespace {

template <class T>
Task<void> keep(Task<Result<T>> task, std::optional<Result<T>>* into) {
  auto result = co_await task;
  into->emplace(std::move(result));
}

struct LogFlush : ::testing::Test, LogBench {
  LogFlush() { config.segment_bytes = 1 << 20; }
  ~LogFlush() override { held.release_all(); }

  void SetUp() override {
    LogOpenParams params;
    params.directory = "/data/t-0";
    params.config = config;
    auto opened = Log::open(held, std::move(params), clock);
    ASSERT_TRUE(opened);
    log = std::move(*opened);
    ASSERT_TRUE(
        log->appender().assign_epoch_start_offset(leader_epoch, Offset{0}).run_inline());  // Or the first append would.
    held.hold();
  }
  void begin_flush() { tasks.spawn("flush", keep(log->flusher().flush(), &flushed)); }
  bool is_flushed() const { return flushed && *flushed; }

  HeldDisk held{disk};
  TaskGroup tasks;
  std::optional<Result<void>> flushed;
};

TEST_F(LogFlush, WhatIsAppendedDuringASyncIsNotCountedAsDurable) {
  ASSERT_TRUE(append({}));
  begin_flush();
  ASSERT_TRUE(append({}));
  held.release_all();

  EXPECT_TRUE(is_flushed());
  EXPECT_EQ(log->recovery_point(), Offset{1});
  EXPECT_EQ(log->log_end_offset(), Offset{2});
}

TEST_F(LogFlush, CallsThatOverlapShareTheirSyncs) {
  ASSERT_TRUE(append({}));
  begin_flush();
  const auto first = held.syncs();
  std::optional<Result<void>> second, third;
  ASSERT_TRUE(append({}));
  tasks.spawn("flush", keep(log->flusher().flush(), &second));
  tasks.spawn("flush", keep(log->flusher().flush(), &third));
  held.release_all();

  EXPECT_TRUE(second && *second && third && *third);
  EXPECT_EQ(log->recovery_point(), Offset{2});
  EXPECT_LE(held.syncs() - first, 4u) << "the epochs and two names by the first call, and one sync for the other two";
}

TEST_F(LogFlush, ACompactedLogBeginsASegmentOnlyAfterTheSyncOfTheLastOne) {
  config.cleanup_compact = true;
  ASSERT_TRUE(append({}));
  log->set_config(config);
  std::optional<Result<Offset>> rolled;
  tasks.spawn("roll", keep(log->appender().roll(), &rolled));
  EXPECT_EQ(log->segment_count(), 1U);
  held.release_all();
  EXPECT_TRUE(rolled && *rolled);
  EXPECT_EQ(log->segment_count(), 2U);
}

// Below the recovery point nothing is looked at after a crash: a rolled segment's indexes must be there too.
struct RollAndFlush : LogFlush {
  void SetUp() override {
    LogFlush::SetUp();
    for (int i = 0; i < 2; ++i) ASSERT_TRUE(append({.records = 10, .value_bytes = 10'000}));
  }
  void begin_roll() { tasks.spawn("roll", keep(log->appender().roll(), &rolled)); }

  void expect_durable_index() {
    held.release_all();
    ASSERT_TRUE(is_flushed() && rolled && *rolled);
    ASSERT_EQ(log->recovery_point(), Offset{20});
    const OwnedBytes index = disk.content("/data/t-0/00000000000000000000.index");
    ASSERT_FALSE(index.empty());
    crash();
    EXPECT_EQ(disk.content("/data/t-0/00000000000000000000.index"), index);
  }

  std::optional<Result<Offset>> rolled;
};

TEST_F(RollAndFlush, ARollDuringTheSyncOfItsSegmentSyncsTheIndexes) {
  begin_flush();
  begin_roll();
  expect_durable_index();
}

TEST_F(RollAndFlush, ARollAtTheEndOfAFlushSyncsTheIndexes) {
  begin_flush();
  held.release_one();  // The sync of the segment.  That of the directory follows.
  ASSERT_FALSE(is_flushed());
  begin_roll();
  expect_durable_index();
}

TEST_F(RollAndFlush, AFlushDuringARollSyncsTheIndexes) {
  held.hold_opens();
  begin_roll();
  ASSERT_FALSE(rolled);
  held.stop_holding();
  begin_flush();
  expect_durable_index();
}

TEST_F(RollAndFlush, ARollDoesNotWaitForTheSyncOfEarlierSegments) {
  config.flush_ms = 1000;
  log->set_config(config);
  begin_roll();
  ASSERT_TRUE(std::exchange(rolled, std::nullopt));
  tasks.spawn("chores", keep(log->flusher().do_chores(), &flushed));
  ASSERT_TRUE(append({}));
  begin_roll();
  EXPECT_TRUE(rolled && *rolled);
  EXPECT_FALSE(flushed);
  held.release_all();
}

// A full disk can keep the checkpoint from before a truncation.
TEST(OutdatedRecoveryPoint, ClosedSegmentsBelowItSurviveAPowerCut) {
  for (std::uint64_t seed = 0; seed < 40; ++seed) {
    SCOPED_TRACE(seed);
    LogBench bench(seed);
    bench.open();
    for (int i = 0; i < 5; ++i) ASSERT_TRUE(bench.append({}));
    ASSERT_TRUE(bench.log->flusher().flush().run_inline());
    bench.checkpoint();
    ASSERT_TRUE(bench.log->truncator().truncate_to(Offset{0}).run_inline());
    if (seed % 2 == 1) {
      bench.log.reset();
      bench.log = bench.try_open().value();
    }
    for (bench.leader_epoch = Epoch{1}; bench.leader_epoch < Epoch{4}; ++bench.leader_epoch.value) {
      ASSERT_TRUE(bench.append({}));
      ASSERT_TRUE(bench.log->appender().roll().run_inline());
    }

    bench.crash();
    bench.open();

    ASSERT_EQ(bench.log->log_end_offset(), Offset{3});
    for (int offset = 0; offset < 3; ++offset) {
      EXPECT_EQ(wire::BatchView::parse(bench.read(Offset{offset}).value()).value().base_offset(), Offset{offset});
      EXPECT_EQ(bench.log->leader_epochs().epoch_for_offset(Offset{offset}), Epoch{offset + 1});
    }
  }
}

TEST_F(LogFlush, ASegmentThatRetentionRemovesDuringItsSyncIsNoFailure) {
  ASSERT_TRUE(append({}));
  held.release_all();
  ASSERT_TRUE(log->appender().roll().run_inline());
  ASSERT_TRUE(append({}));
  ASSERT_TRUE(log->appender().roll().run_inline());
  ASSERT_TRUE(append({}));
  LogConfig now = config;
  now.retention_ms = 1;
  now.file_delete_delay_ms = 0;
  log->set_config(now);
  log->set_high_watermark(log->log_end_offset());
  held.hold();
  begin_flush();
  ASSERT_GT(held.held(), 0u);

  clock.advance(std::chrono::hours(1));
  std::optional<Result<std::size_t>> deleted;
  tasks.spawn("retention", keep(log->retention().delete_old_segments(), &deleted));
  for (const std::string& path : disk.paths()) {
    if (path.ends_with(".deleted")) disk.remove(path).get().value();  // As the chores do.
  }
  held.release_all();

  EXPECT_TRUE(is_flushed());
  ASSERT_TRUE(deleted && *deleted);
  EXPECT_EQ(**deleted, 3u);
  EXPECT_FALSE(log->is_offline());
}

// A search by time waits to open a segment that retention deletes meanwhile.
// A full disk removes deleted segments at once.
struct ReadOfADeletedSegment : LogFlush {
  void begin_search() {
    held.release_all();
    for (int i = 0; i < 2; ++i) {
      ASSERT_TRUE(append({}));
      ASSERT_TRUE(log->appender().roll().run_inline());
    }
    ASSERT_TRUE(log->close().run_inline());
    LogOpenParams params;
    params.directory = "/data/t-0";
    params.config = config;
    params.config.retention_ms = 1;
    auto reopened = Log::open(held, std::move(params), clock);
    ASSERT_TRUE(reopened);
    log = std::move(*reopened);
    log->set_high_watermark(log->log_end_offset());

    held.hold_opens();
    tasks.spawn("look up", keep(log->reader().offset_for_timestamp(0), &found));
    ASSERT_EQ(held.held(), 1u);
    clock.advance(std::chrono::hours(1));
    held.stop_holding();
  }

  void delete_segments() {
    std::optional<Result<std::size_t>> deleted;
    tasks.spawn("retention", keep(log->retention().delete_old_segments(), &deleted));
    for (const std::string& path : disk.paths())
      if (path.ends_with(".deleted")) disk.remove(path).get().value();
    held.release_all();

    ASSERT_TRUE(deleted && *deleted);
    ASSERT_TRUE(found);
    EXPECT_FALSE(log->is_offline());
  }

  std::optional<Result<std::optional<TimestampedOffset>>> found;
};

TEST_F(ReadOfADeletedSegment, Succeeds) {
  begin_search();
  delete_segments();
  EXPECT_EQ(found->value()->offset, Offset{0});
}

TEST_F(ReadOfADeletedSegment, IsNoFailureOfTheDiskIfTheFileCouldNotBeKeptOpen) {
  begin_search();
  const Offset second = log->compactor().cleanable().segments.at(1).base_offset;
  ASSERT_TRUE(log->retention().increment_log_start_offset(second).run_inline());
  disk.fail_operation(disk.operations() + 1, EMFILE);  // Retention reads the status of the file, and then opens it.
  delete_segments();
  EXPECT_EQ(found->error(), Errc::offset_out_of_range);
}

TEST_F(LogFlush, ATruncationLeavesNoRolledSegmentToBeSynced) {
  held.release_all();
  ASSERT_TRUE(append({}));
  ASSERT_TRUE(log->appender().roll().run_inline());
  ASSERT_TRUE(log->flusher().has_chores());

  ASSERT_TRUE(log->truncator().truncate_to(Offset{0}).run_inline());
  EXPECT_FALSE(log->flusher().has_chores());
}

TEST_F(LogFlush, AFailedSyncIsTheEndWhateverTheError) {
  ASSERT_TRUE(append({}));
  held.release_all();
  disk.fail_from(disk.operations(), ENOSPC);

  EXPECT_EQ(log->flusher().flush().run_inline().error(), Errc::log_offline);
  disk.heal();
  EXPECT_EQ(log->flusher().flush().run_inline().error(), Errc::log_offline);
  EXPECT_TRUE(log->is_offline());
}

}  // namespace
}  // namespace muir::storage::testing
