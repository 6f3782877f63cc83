// Healthy logs with gaps of compaction must open unchanged, and damaged ones must not pass for them.
#include "storage/log/files/log_mark.h"

#include <map>
#include <random>

#include <gtest/gtest.h>

#include "storage/log/cleaning_testing.h"
#include "storage/log/files/model_seeds_testing.h"
#include "storage/log/unsynced_gap.h"

namespace muir::storage {
namespace {

std::string segment_path(std::int64_t base_offset, std::string_view suffix = kLogSuffix) {
  return "/data/t-0/" + offset_file_name(Offset{base_offset}, suffix);
}

// A replica of a broker whose files nothing damages.
struct HealthyReplica : testing::CleaningBench {
  explicit HealthyReplica(std::uint64_t seed = 0) : CleaningBench(seed), random(seed) {
    is_of_broker = has_other_copy = true;
  }

  std::int64_t draw(std::int64_t min, std::int64_t max) { return std::uniform_int_distribution(min, max)(random); }

  // Prefers the sizes that a flipped bit of a base offset would leave.
  std::int64_t draw_gap() {
    const std::int64_t kind = draw(0, 3);
    if (kind == 0) return 0;
    if (kind == 1) return draw(1, 5000);
    return (std::int64_t{1} << draw(0, 24)) + (kind == 2 ? 0 : draw(-1, 1));
  }

  OwnedBytes draw_batch(std::int64_t& end, std::int32_t epoch) {
    const std::int64_t base_offset = end + draw_gap();
    const auto records = static_cast<int>(draw(1, 3));
    end = base_offset + records;
    return testing::make_batch({.records = records, .base_offset = base_offset, .leader_epoch = epoch});
  }

  std::map<std::string, OwnedBytes> segments() const {
    std::map<std::string, OwnedBytes> files;
    for (const std::string& path : disk.paths())
      if (path.ends_with(kLogSuffix) || path.ends_with(kGapSuffix) || path.ends_with(kDamagedSuffix))
        files[path] = disk.content(path);
    return files;
  }

  // Starts as after a kill, with any policy and with checkpoints of any earlier moment.
  void expect_to_open_unchanged(std::int64_t end, const std::vector<std::int64_t>& earlier_ends) {
    log.reset();
    const auto before = segments();
    const auto pick = [&] { return earlier_ends[static_cast<std::size_t>(draw(0, std::ssize(earlier_ends) - 1))]; };
    high_watermark = Offset{pick()};
    config.cleanup_compact = draw(0, 1) == 1;
    has_other_copy = draw(0, 4) > 0;
    ASSERT_NO_FATAL_FAILURE(open());
    EXPECT_EQ(cut_at_unsynced_gap(disk, *log, high_watermark).value(), std::nullopt);
    EXPECT_EQ(log->log_end_offset(), Offset{end});
    EXPECT_EQ(log->log_start_offset(), Offset{0});
    EXPECT_TRUE(log->gaps().all().empty());
    EXPECT_EQ(log->recovery().mended, "");
    EXPECT_EQ(log->recovery().bytes_cut, 0u);
    EXPECT_TRUE(segments() == before);
  }

  std::mt19937_64 random;
};

TEST(LogMark, EveryLogThatAnotherBrokerHasCompactedOpensUnchanged) {
  testing::for_each_model_seed(300, "LogMark.EveryLogThatAnother*", [](std::uint64_t seed) {
    HealthyReplica replica(seed);
    ASSERT_TRUE(replica.disk.create_directory("/data/t-0").get());
    std::vector<std::int64_t> ends{0};
    std::int64_t end = 0;
    for (std::int64_t left = replica.draw(1, 5); left > 0; --left) {
      const std::int64_t base_offset = end;
      OwnedBytes bytes;
      for (std::int64_t batches = replica.draw(0, 4); batches > 0; --batches) {
        std::ranges::copy(replica.draw_batch(end, 0), std::back_inserter(bytes));
        ends.push_back(end);
      }
      replica.disk.put(segment_path(base_offset), bytes);
      if (left > 1) end += replica.draw_gap() + (bytes.empty() ? 1 : 0);
    }
    for (int start = 0; start < 3; ++start) replica.expect_to_open_unchanged(end, ends);
  });
}

TEST(LogMark, EveryCopyOfACompactedLogOpensUnchanged) {
  testing::for_each_model_seed(300, "LogMark.EveryCopy*", [](std::uint64_t seed) {
    HealthyReplica replica(seed);
    replica.config.cleanup_compact = seed % 2 == 0;
    replica.open();
    std::vector<std::int64_t> ends{0};
    std::int64_t end = 0;
    for (std::int32_t step = 0; step < 12 && !::testing::Test::HasFailure(); ++step) {
      OwnedBytes bytes;
      for (std::int64_t batches = replica.draw(1, 3); batches > 0; --batches)
        std::ranges::copy(replica.draw_batch(end, step / 4), std::back_inserter(bytes));
      ASSERT_TRUE(replica.replicate(bytes));
      ends.push_back(end);
      if (replica.draw(0, 4) == 0) {
        ASSERT_TRUE(replica.log->flusher().flush().run_inline());
        replica.checkpoint();
      }
      if (replica.draw(0, 2) == 0) replica.expect_to_open_unchanged(end, ends);
    }
    replica.expect_to_open_unchanged(end, ends);
  });
}

TEST(LogMark, EveryLogThatTheCleanerWritesOpensUnchanged) {
  testing::for_each_model_seed(60, "LogMark.EveryLogThatTheCleaner*", [](std::uint64_t seed) {
    HealthyReplica replica(seed);
    replica.config.segment_bytes = 1 << 20;
    replica.open();
    std::vector<std::int64_t> ends{0};
    for (int step = 0; step < 6 && !::testing::Test::HasFailure(); ++step) {
      const auto updates = static_cast<std::size_t>(1 + replica.draw_gap() % 1100);
      ASSERT_TRUE(replica.append_keyed({std::vector<testing::KeyedRecord>(updates, {"updated", "v"})}));
      ASSERT_TRUE(replica.put(replica.draw(0, 1) == 0 ? "updated" : std::to_string(step), "v"));
      ends.push_back(replica.log->log_end_offset().value);
      if (replica.draw(0, 2) > 0) {
        ASSERT_TRUE(replica.log->appender().roll().run_inline());
      }
      ASSERT_TRUE(replica.clean());
      if (replica.draw(0, 1) == 0) replica.expect_to_open_unchanged(ends.back(), ends);
    }
    replica.expect_to_open_unchanged(ends.back(), ends);
  });
}

TEST(LogMark, APowerCutDuringTheCopyOfACompactedLogLeavesNoHole) {
  testing::for_each_model_seed(3000, "LogMark.APowerCut*", [](std::uint64_t seed) {
    HealthyReplica replica(seed);
    replica.config.cleanup_compact = false;
    replica.open();
    OwnedBytes copied;
    for (std::int64_t end = 0, left = replica.draw(1, 15); left > 0; --left) {
      const OwnedBytes batch = replica.draw_batch(end, 0);
      ASSERT_TRUE(replica.replicate(batch));
      std::ranges::copy(batch, std::back_inserter(copied));
    }
    replica.crash();
    replica.open();
    ASSERT_TRUE(cut_at_unsynced_gap(replica.disk, *replica.log, Offset{0}));
    OwnedBytes left;
    for (const auto& [path, bytes] : replica.segments()) std::ranges::copy(bytes, std::back_inserter(left));
    ASSERT_LE(left.size(), copied.size());
    EXPECT_TRUE(std::equal(left.begin(), left.end(), copied.begin()));
  });
}

TEST(LogMark, AKillAtAnyStepOfRetentionIsNoLoss) {
  for (const Uuid& kept_id : {kZeroUuid, Uuid::from_halves(1, 1)}) {
    for (std::uint64_t step = 0; !::testing::Test::HasFailure(); ++step) {
      HealthyReplica replica;
      replica.config.cleanup_compact = false;
      replica.config.cleanup_delete = true;
      replica.config.kept_id = kept_id;
      replica.config.segment_bytes = 100;
      replica.config.retention_bytes = 1;
      replica.open();
      for (int i = 0; i < 4; ++i) ASSERT_TRUE(replica.put("key", "value"));
      ASSERT_TRUE(replica.log->flusher().flush().run_inline());
      replica.checkpoint();
      const std::uint64_t killed_at = replica.disk.operations() + step;
      replica.disk.fail_from(killed_at);
      static_cast<void>(replica.log->retention().delete_old_segments().run_inline());
      if (replica.disk.operations() <= killed_at) break;
      replica.log.reset();
      replica.disk.heal();
      replica.open();
      EXPECT_TRUE(replica.log->gaps().all().empty()) << step;
    }
  }
}

// Four segments with two records each.
struct MarkedLog : ::testing::Test, HealthyReplica {
  void SetUp() override {
    open();
    for (int i = 0; i < 8; ++i) {
      if (i > 0 && i % 2 == 0) {
        ASSERT_TRUE(log->appender().roll().run_inline());
      }
      ASSERT_TRUE(put("key", "value"));
    }
    close();
  }

  void lose_segment(std::int64_t base_offset) {
    for (const auto suffix : {kLogSuffix, kIndexSuffix, kTimeIndexSuffix, kSnapshotSuffix})
      ASSERT_TRUE(disk.remove(segment_path(base_offset, suffix)).get());
  }
};

TEST_F(MarkedLog, AnInventoryProvesNothingAfterAnotherBrokerHasOpenedTheLog) {
  remove_mark();
  lose_segment(2);
  for (int start = 0; start < 2; ++start) {
    open(true);
    EXPECT_TRUE(log->gaps().all().empty());
    close();
  }
}

TEST_F(MarkedLog, ALogOfAnotherBrokerIsProtectedFromItsFirstStartOn) {
  config.cleanup_compact = false;
  remove_mark();
  ASSERT_TRUE(disk.remove("/data/t-0/muir-segments").get());
  open(true);
  log.reset();
  lose_segment(2);
  open();
  EXPECT_EQ(log->gaps().first(), (LogGap{Offset{2}, Offset{4}}));
}

TEST_F(MarkedLog, AGapAboveTheMarkIsALossWithoutAnyOtherTrace) {
  ASSERT_TRUE(disk.remove("/data/t-0/muir-segments").get());
  lose_segment(2);
  open(true);
  EXPECT_EQ(log->gaps().first(), (LogGap{Offset{2}, Offset{4}}));
}

TEST_F(MarkedLog, RetentionAfterTheEndOfCompactionIsNoLoss) {
  open(true);
  config.cleanup_compact = false;
  config.cleanup_delete = true;
  config.retention_bytes = 1;
  log->set_config(config);
  ASSERT_EQ(log->retention().delete_old_segments().run_inline().value(), 3u);
  log.reset();
  open();
  EXPECT_TRUE(log->gaps().all().empty());
  EXPECT_EQ(log->log_start_offset(), Offset{6});
}

TEST_F(MarkedLog, ATruncationIntoABatchLeavesNoDamage) {
  open(true);
  ASSERT_TRUE(replicate(testing::make_batch({.records = 4, .base_offset = 8, .leader_epoch = 0})));
  ASSERT_TRUE(log->truncator().truncate_to(Offset{10}).run_inline());
  ASSERT_TRUE(put("key", "value"));
  expect_to_open_unchanged(11, {8});
}

TEST_F(MarkedLog, NothingAboveTheMarkCountsAsCleanedAfterAStart) {
  open(true);
  log.reset();
  open();
  ASSERT_LT(log->gaps().skips_end(), log->log_end_offset());
  EXPECT_EQ(log->truncator().take_lowest_truncation(), log->gaps().skips_end());
  EXPECT_EQ(log->truncator().take_lowest_truncation(), std::nullopt);
}

TEST_F(MarkedLog, TheTimeOfAllDeletionsIsThatOfTheLastNote) {
  open(true);
  clock.advance(std::chrono::hours(48));
  const std::int64_t noted_ms = clock.wall_ms();
  EXPECT_EQ(log->compactor().had_all_deletions_at_ms(false), testing::kTestTime);
  EXPECT_EQ(log->compactor().note_all_deletions().run_inline().value(), noted_ms + config.delete_retention_ms / 16);
  const std::uint64_t operations = disk.operations();
  ASSERT_TRUE(log->compactor().note_all_deletions().run_inline());
  EXPECT_EQ(disk.operations(), operations);
  log.reset();
  open();
  EXPECT_EQ(log->compactor().had_all_deletions_at_ms(false), noted_ms);
  ASSERT_TRUE(log->truncator().truncate_to(Offset{5}).run_inline());
  EXPECT_EQ(log->compactor().had_all_deletions_at_ms(false), testing::kTestTime);
}

TEST_F(MarkedLog, TwoMarksOrAMalformedOneCountAsNone) {
  for (const char* const name : {".muir-mark.0.0.1.deleted", ".muir-mark.00.0.0.deleted", ".muir-mark.0.0.deleted"}) {
    disk.put(std::string("/data/t-0/") + name, {});
    open(true);
    EXPECT_EQ(log->gaps().skips_end(), Offset{8}) << name;
    close();
    remove_mark();
  }
}

TEST_F(MarkedLog, AnAppendSucceedsIfSomebodyHasRemovedTheMark) {
  open(true);
  remove_mark();
  ASSERT_TRUE(replicate(testing::make_batch({.base_offset = 4104, .leader_epoch = 0})));
  expect_to_open_unchanged(4105, {8});
}

}  // namespace
}  // namespace muir::storage
