// What a Log does with files whose bits have flipped.
#include <gtest/gtest.h>

#include "storage/log/batches_testing.h"
#include "storage/log/compaction/segment_batches.h"

namespace muir::storage {
namespace {

using testing::LogBench;

constexpr int kBatches = 14;
constexpr int kRecords = 3;
const std::string kFirstSegment = "/data/t-0/00000000000000000000";

Offset base_of(int batch) { return Offset{batch * kRecords}; }

// Cleanly stopped, with two closed segments and an active one, and index entries.
void write(LogBench& bench) {
  bench.config.segment_bytes = 700;
  bench.config.index_interval_bytes = 200;
  bench.open();
  for (int i = 0; i < kBatches; ++i)
    ASSERT_TRUE(bench.append({.records = kRecords, .timestamp = testing::kTestTime + 10 * i, .value_bytes = 12}));
  ASSERT_GE(bench.log->segment_count(), 3u);
  bench.close();
}

// Every batch as it was appended.
std::vector<OwnedBytes> read_all(LogBench& bench) {
  std::vector<OwnedBytes> batches;
  for (int i = 0; i < kBatches; ++i) batches.push_back(bench.read(base_of(i), 1).value());
  return batches;
}

// Asks for every offset; how many batches were refused.
int refused_of(LogBench& bench, const std::vector<OwnedBytes>& expected, const std::string& what) {
  int refused = 0;
  for (int i = 0; i < kBatches; ++i) {
    for (int record = 0; record < kRecords; ++record) {
      const auto bytes = bench.read(base_of(i) + record, 1);
      if (!bytes) {
        EXPECT_TRUE(is_damage(bytes.error())) << what << ": " << bytes.error().message();
        EXPECT_FALSE(bench.log->reader().corruption().file.empty()) << what;
        refused += record == 0;
        continue;
      }
      EXPECT_TRUE(*bytes == expected[static_cast<std::size_t>(i)])
          << what << ": a wrong batch for offset " << (base_of(i) + record).value;
    }
  }
  return refused;
}

void check_timestamps(LogBench& bench, const std::string& what) {
  for (int i = 0; i < kBatches; i += 2) {
    const auto found = bench.log->reader().offset_for_timestamp(testing::kTestTime + 10 * i).run_inline();
    if (!found) {
      EXPECT_TRUE(is_damage(found.error())) << what << ": " << found.error().message();
      continue;
    }
    ASSERT_TRUE(*found) << what << ": no record of the time of batch " << i;
    EXPECT_EQ((*found)->offset, base_of(i)) << what << ": by time";
  }
}

// Flips `bits` of every byte of every file that ends in `suffix`, one at a time; calls `check` on the opened log.
template <class Check>
int flip_everywhere(std::string_view suffix, Check check, std::size_t bits = 1) {
  LogBench original;
  write(original);
  original.open(true);
  const auto expected = read_all(original);
  int flips = 0;
  for (const std::string& path : original.disk.paths()) {
    if (!path.ends_with(suffix)) continue;
    const std::size_t size = original.disk.content(path).size();
    for (std::size_t i = 0; i < size * bits; ++i, ++flips) {
      const std::size_t at = i / bits, bit = (at * 5 + i % bits) % 8;
      LogBench bench;
      write(bench);
      bench.disk.flip_bit(path, at, static_cast<int>(bit));
      const std::string what = path + " byte " + std::to_string(at) + " bit " + std::to_string(bit);
      const auto opened = bench.try_open(true);
      EXPECT_TRUE(opened) << what << ": " << opened.error().message();
      if (!opened) continue;
      bench.open(true);
      check(bench, expected, what);
    }
  }
  return flips;
}

TEST(LogDamage, NoFlippedBitOfASegmentIsHandedOut) {
  const int flips = flip_everywhere(".log", [](LogBench& bench, const auto& expected, const std::string& what) {
    refused_of(bench, expected, what);
    check_timestamps(bench, what);
    // Whatever the end of the log looks like, no offset is given twice.
    const auto appended = bench.append({});
    ASSERT_TRUE(appended) << what;
    EXPECT_GE(appended->first_offset, base_of(kBatches)) << what;
  });
  EXPECT_GT(flips, 1000);
}

// Each read ends where the next one begins, so the log remembers that position and does not search for it.
TEST(LogDamage, NoFlippedBitMisleadsAReaderThatContinues) {
  flip_everywhere(".log", [](LogBench& bench, const std::vector<OwnedBytes>& expected, const std::string& what) {
    const std::size_t batch_bytes = expected[0].size();
    for (const std::size_t bytes_max : {batch_bytes * 3 / 2, batch_bytes * 5 / 2, std::size_t{1}}) {
      for (int offset = 0; offset < kBatches * kRecords; ++offset) {
        const auto bytes = bench.read(Offset{offset}, bytes_max);
        ASSERT_TRUE(bytes || is_damage(bytes.error())) << what << ": " << bytes.error().message();
        if (!bytes) continue;
        OwnedBytes right;
        for (auto i = static_cast<std::size_t>(offset / kRecords); i < expected.size() && right.size() < bytes->size();
             ++i)
          right.insert(right.end(), expected[i].begin(), expected[i].end());
        ASSERT_TRUE(!bytes->empty() && *bytes == right) << what << ": wrong batches for offset " << offset;
      }
    }
  });
}

// Returns the batches of a log after write().
std::vector<OwnedBytes> written_batches() {
  LogBench bench;
  write(bench);
  bench.open(true);
  return read_all(bench);
}

// Flips each bit of the bytes [begin, end) of each batch, and calls `check` with the index of the batch.
template <class Check>
void flip_in_headers(std::size_t begin, std::size_t end, bool is_clean, Check check) {
  const std::size_t batch_bytes = written_batches()[0].size();
  for (int batch = 0; batch < kBatches; ++batch) {
    for (std::size_t bit = 8 * begin; bit < 8 * end; ++bit) {
      SCOPED_TRACE("batch " + std::to_string(batch) + " bit " + std::to_string(bit));
      LogBench bench;
      bench.leader_epoch = Epoch{5};
      bench.has_other_copy = true;
      write(bench);
      const int index = batch % (bench.config.segment_bytes / static_cast<int>(batch_bytes));
      bench.disk.flip_bit("/data/t-0/" + offset_file_name(base_of(batch - index), kLogSuffix),
                          static_cast<std::size_t>(index) * batch_bytes + bit / 8, static_cast<int>(bit % 8));
      if (!is_clean) bench.recovery_point = Offset{0};
      bench.open(is_clean);
      check(bench, batch);
    }
  }
}

TEST(LogDamage, RecoveryCutsAtABatchWithAWrongBaseOffset) {
  flip_in_headers(0, 8, false,
                  [](LogBench& bench, int batch) { EXPECT_EQ(bench.log->log_end_offset(), base_of(batch)); });
}

TEST(LogDamage, AWrongBaseOffsetBeforeAnEmptySegmentDoesNotMoveTheEnd) {
  const auto expected = written_batches();
  for (std::size_t bit = 0; bit < 64; ++bit) {
    LogBench bench;
    write(bench);
    bench.open(true);
    ASSERT_TRUE(bench.log->truncator().truncate_to(base_of(5)).run_inline());
    bench.close();
    bench.disk.flip_bit(kFirstSegment + ".log", 4 * expected[0].size() + bit / 8, static_cast<int>(bit % 8));
    bench.open(false);
    EXPECT_EQ(bench.log->log_end_offset(), base_of(5)) << "bit " << bit;
    EXPECT_FALSE(bench.read(base_of(4), 1)) << "bit " << bit;
  }
}

TEST(LogDamage, ATruncationIntoDamageLeavesTheLogWhole) {
  LogBench bench;
  write(bench);
  bench.disk.lose_last_bytes(kFirstSegment + ".log", 3 * written_batches()[0].size() + 1);
  bench.open(true);
  EXPECT_TRUE(is_damage(bench.log->truncator().truncate_to(base_of(3)).run_inline().error()));
  EXPECT_EQ(bench.log->log_end_offset(), base_of(kBatches));
  EXPECT_TRUE(bench.log->truncator().truncate_to(Offset{0}).run_inline());
}

TEST(LogDamage, TheCleanerRejectsASegmentWithAWrongBaseOffset) {
  flip_in_headers(0, 8, true, [](LogBench& bench, int batch) {
    const CleanableLog log = bench.log->compactor().cleanable();
    auto batches = SegmentBatches::open(bench.disk, log, log.segments[static_cast<std::size_t>(batch) / 5], 4096);
    auto header = batches->next();
    while (header && *header) header = batches->next();
    EXPECT_EQ(header.error(), Errc::corrupt_segment);
  });
}

// The first batch of a log may have any lower epoch, and after a crash the last one may have any higher epoch.
TEST(LogDamage, ALeaderEpochThatIsOutOfOrderIsCorrected) {
  for (const bool is_clean : {true, false}) {
    flip_in_headers(12, 16, is_clean, [is_clean](LogBench& bench, int batch) {
      const auto batches = read_all(bench);
      if (batch == 0 || (batch == kBatches - 1 && !is_clean)) return;
      EXPECT_EQ(bench.log->leader_epochs().entries(), (std::vector<EpochEntry>{{Epoch{5}, Offset{0}}}));
      for (const OwnedBytes& bytes : batches) EXPECT_EQ(wire::BatchView::parse(bytes)->leader_epoch(), Epoch{5});
    });
  }
}

TEST(LogDamage, NoReaderSkipsTheLostEndOfAClosedSegment) {
  const auto expected = written_batches();
  const std::size_t batch_bytes = expected[0].size();
  for (const bool is_clean : {true, false}) {
    for (std::size_t size = 0; size < 5 * batch_bytes; ++size) {
      LogBench bench;
      bench.has_other_copy = true;
      write(bench);
      bench.disk.lose_last_bytes(kFirstSegment + ".log", 5 * batch_bytes - size);
      const std::string what = std::to_string(size) + (is_clean ? " bytes" : " bytes after a crash");
      for (int start = 0; start < 2; ++start) {
        bench.open(is_clean);
        // A batch that lacks only its last byte, a zero, is whole again if the file is filled up.
        EXPECT_EQ(refused_of(bench, expected, what), 5 - std::min(4, static_cast<int>((size + 1) / batch_bytes)))
            << what;
        check_timestamps(bench, what);
        bench.close();
      }
    }
  }
}

TEST(LogDamage, ReadersOfTheOnlyCopySkipAnEmptiedSegment) {
  LogBench bench;
  write(bench);
  bench.disk.put(kFirstSegment + ".log", {});
  bench.open(true);
  EXPECT_EQ(bench.read(Offset{0}, 1).value(), written_batches()[5]);
  EXPECT_EQ(bench.log->recovery().shortened_files, std::vector{kFirstSegment + ".log"});
}

TEST(LogDamage, ATornSegmentWithoutAnIndexEndsTheLog) {
  LogBench bench;
  write(bench);
  bench.disk.lose_last_bytes(kFirstSegment + ".log", 1);
  ASSERT_TRUE(bench.disk.remove(kFirstSegment + ".index").get());
  bench.recovery_point = Offset{0};
  bench.open();
  EXPECT_EQ(bench.log->log_end_offset(), base_of(4));
}

TEST(LogDamage, ALogThatCannotStartAnewOnAFullDiskStaysWhole) {
  LogBench bench;
  write(bench);
  bench.open(true);
  bench.disk.fill_between(0, std::numeric_limits<std::uint64_t>::max());
  EXPECT_EQ(bench.log->truncator().truncate_fully_and_start_at(Offset{100}).run_inline().error(), Errc::disk_full);
  bench.disk.heal();
  EXPECT_EQ(read_all(bench), written_batches());
  ASSERT_TRUE(bench.log->truncator().truncate_fully_and_start_at(Offset{100}).run_inline());
  EXPECT_EQ(bench.append({})->first_offset, Offset{100});
}

TEST(LogDamage, ALogThatCannotCloseOnAFullDiskStaysOpen) {
  LogBench bench;
  bench.open();
  ASSERT_TRUE(bench.append({}));
  ASSERT_TRUE(bench.log->flusher().flush().run_inline());
  bench.disk.fill_between(0, std::numeric_limits<std::uint64_t>::max());
  EXPECT_EQ(bench.log->close().run_inline().error(), Errc::disk_full);
  bench.disk.heal();
  EXPECT_TRUE(bench.append({}));
  bench.close();
}

TEST(LogDamage, ALateReaderOfADeletedLogDoesNotBlameTheDisk) {
  LogBench bench;
  write(bench);
  bench.open(true);
  ASSERT_TRUE(bench.log->mark_deleted().run_inline());
  EXPECT_EQ(bench.read(Offset{0}).error(), Errc::closed);
  EXPECT_FALSE(bench.log->is_offline());
}

TEST(LogDamage, AFlippedBitOfAnIndexChangesNoAnswer) {
  for (const std::string_view suffix : {".index", ".timeindex"}) {
    const auto check = [](LogBench& bench, const auto& expected, const std::string& what) {
      EXPECT_EQ(refused_of(bench, expected, what), 0) << what;
      check_timestamps(bench, what);
      EXPECT_EQ(bench.log->log_end_offset(), base_of(kBatches)) << what;
    };
    const int flips = flip_everywhere(suffix, check, 8);
    EXPECT_GT(flips, 20) << suffix;
  }
}

TEST(LogDamage, AFlippedBitOfATimeIndexMakesNoRecordOld) {
  flip_everywhere(".timeindex", [](LogBench& bench, const auto&, const std::string& what) {
    bench.config.retention_ms = 1000;
    bench.log->set_config(bench.config);
    const auto deleted = bench.log->retention().delete_old_segments().run_inline();
    ASSERT_TRUE(deleted) << what;
    EXPECT_EQ(*deleted, 0u) << what;
  });
}

TEST(LogDamage, AFlippedBitOfASnapshotOrOfTheEpochsIsMended) {
  for (const std::string_view suffix : {".snapshot", "leader-epoch-checkpoint"}) {
    flip_everywhere(suffix, [](LogBench& bench, const auto& expected, const std::string& what) {
      EXPECT_EQ(refused_of(bench, expected, what), 0) << what;
      EXPECT_EQ(bench.log->log_end_offset(), base_of(kBatches)) << what;
    });
  }
}

TEST(LogDamage, ARaisedEpochIsCorrectedBelowALogStartThatACrashHasUndone) {
  for (const std::size_t damaged : {0U, 1U, 2U}) {
    LogBench bench;
    bench.open();
    for (int i = 0; i < 6; ++i) {
      bench.leader_epoch = Epoch{i / 4};
      ASSERT_TRUE(bench.append({}));
    }
    const auto before = bench.log->leader_epochs().entries();
    ASSERT_TRUE(bench.log->retention().increment_log_start_offset(Offset{4}).run_inline());
    bench.log.reset();
    const std::size_t batch_bytes = testing::make_batch({}).size();
    bench.disk.flip_bit(kFirstSegment + ".log", damaged * batch_bytes + wire::kBatchMagicAt - 2, 6);

    bench.open();

    EXPECT_EQ(bench.log->leader_epochs().entries(), before) << damaged;
  }
}

TEST(LogDamage, LostEpochsAreReadOutOfTheBatches) {
  LogBench bench;
  bench.open();
  for (int i = 0; i < 6; ++i) {
    bench.leader_epoch = Epoch{i / 2};
    ASSERT_TRUE(bench.append({}));
  }
  const auto before = bench.log->leader_epochs().entries();
  ASSERT_EQ(before.size(), 3u);
  bench.close();
  bench.disk.put("/data/t-0/leader-epoch-checkpoint", OwnedBytes(20, std::byte{'x'}));

  bench.open(true);

  EXPECT_EQ(bench.log->leader_epochs().entries(), before);
  EXPECT_EQ(bench.log->recovery().mended, "leader-epoch-checkpoint");
}

TEST(LogDamage, AnEpochWithoutRecordsDoesNotClaimThoseThatAFollowerGetsLater) {
  for (const bool stops_cleanly : {true, false}) {
    LogBench bench;
    bench.open();
    ASSERT_TRUE(bench.replicate(testing::make_batch({.base_offset = 0, .leader_epoch = 1})));
    ASSERT_TRUE(bench.log->appender().assign_epoch_start_offset(Epoch{2}, Offset{1}).run_inline());
    bench.close();
    bench.open(true);
    ASSERT_TRUE(bench.replicate(testing::make_batch({.base_offset = 1, .leader_epoch = 1})));
    stops_cleanly ? bench.close() : bench.log.reset();

    bench.open(stops_cleanly);

    EXPECT_EQ(bench.log->log_end_offset(), Offset{2});
    EXPECT_EQ(bench.log->leader_epochs().entries(), (std::vector<EpochEntry>{{Epoch{1}, Offset{0}}})) << stops_cleanly;
  }
}

TEST(LogDamage, AWrongLogStartCheckpointDeletesNothingAfterACleanStop) {
  LogBench bench;
  write(bench);
  bench.log_start_offset = Offset{1'000'000};

  bench.open(true);

  EXPECT_EQ(bench.log->log_end_offset(), base_of(kBatches));
  EXPECT_EQ(bench.log->log_start_offset(), Offset{0});
}

// The medium rots under a running broker: what is still in memory is as good as ever, what is read anew is looked at.
TEST(LogDamage, WhatHasLeftThePageCacheIsVerifiedAgain) {
  LogBench bench;
  bench.open();
  for (int i = 0; i < kBatches; ++i) ASSERT_TRUE(bench.append({.records = kRecords}));
  const auto expected = read_all(bench);
  const auto batch_bytes = expected[0].size();
  bench.clock.advance(std::chrono::minutes(1));
  ASSERT_EQ(refused_of(bench, expected, "before"), 0);

  bench.disk.evict(kFirstSegment + ".log");
  bench.disk.flip_bit(kFirstSegment + ".log", 4 * batch_bytes + 70, 3);

  EXPECT_EQ(bench.read(base_of(4), 1).error(), Errc::corrupt_batch);
  EXPECT_EQ(bench.log->reader().corruption().position, 4 * batch_bytes);
  EXPECT_EQ(bench.log->reader().corruption().offset, base_of(4));
  EXPECT_EQ(refused_of(bench, expected, "after"), 1) << "all others are handed out";
  EXPECT_EQ(bench.read(base_of(0))->size(), 4 * batch_bytes) << "a long read ends before the damage";
}

// Writes to the file as another program does, so the bytes stay in the page cache.
void overwrite(LogBench& bench, const std::string& path, std::uint64_t position) {
  const ByteView bytes = as_bytes(std::string_view("damage"));
  ASSERT_TRUE(bench.disk.open(path, OpenMode::read_write).get().value()->write(position, {&bytes, 1}).get());
}

TEST(LogDamage, WhatAnotherProgramHasWrittenIsVerified) {
  for (const bool is_closed : {true, false}) {
    for (const int age_ms : {20, 1'000, 60'000}) {
      LogBench bench;
      bench.open();
      for (int i = 0; i < kBatches; ++i) ASSERT_TRUE(bench.append({.records = kRecords}));
      if (is_closed) {
        ASSERT_TRUE(bench.log->appender().roll().run_inline());
      }
      const auto expected = read_all(bench);
      bench.clock.advance(std::chrono::milliseconds(age_ms));
      overwrite(bench, kFirstSegment + ".log", 4 * expected[0].size() + 70);
      bench.clock.advance(std::chrono::milliseconds(OutsideChanges::kCheckIntervalMs));

      EXPECT_EQ(bench.read(base_of(0))->size(), 4 * expected[0].size()) << is_closed << " " << age_ms;
      EXPECT_EQ(refused_of(bench, expected, "overwritten"), 1) << is_closed << " " << age_ms;
    }
  }
}

TEST(LogDamage, AClosedSegmentThatWasCutAtOnceIsRefused) {
  LogBench bench;
  bench.open();
  ASSERT_TRUE(bench.append({}));
  ASSERT_TRUE(bench.log->appender().roll().run_inline());
  bench.disk.lose_last_bytes(kFirstSegment + ".log", 5);
  EXPECT_TRUE(is_damage(bench.read(Offset{0}).error()));
}

TEST(LogDamage, ReadersLookAtTheStatusOfAFileOnceInAnInterval) {
  LogBench bench;
  bench.open();
  ASSERT_TRUE(bench.append({}));
  bench.clock.advance(std::chrono::seconds(1));
  const std::uint64_t before = bench.disk.operations();
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(bench.log->reader().read(Offset{0}, 1 << 20, true, Offset{1}).get());
  EXPECT_LE(bench.disk.operations(), before + 1);
}

TEST(LogDamage, WhatIsFreshOrWasVerifiedCostsNoRead) {
  LogBench bench;
  bench.open();
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(bench.append({}));
  std::uint64_t before = bench.disk.operations();
  const auto slice = bench.log->reader().read(Offset{4}, 1 << 20, true, Offset{5}).get();
  ASSERT_TRUE(slice && slice->bytes.size_bytes > 0);
  EXPECT_EQ(bench.disk.operations(), before) << "the tail is fresh";

  bench.close();
  bench.open(true);
  ASSERT_TRUE(bench.log->reader().read(Offset{0}, 1 << 20, true, Offset{5}).get());
  before = bench.disk.operations();
  ASSERT_TRUE(bench.log->reader().read(Offset{0}, 1 << 20, true, Offset{5}).get());
  const std::uint64_t second = bench.disk.operations() - before;
  bench.disk.evict(kFirstSegment + ".log");
  before = bench.disk.operations();
  ASSERT_TRUE(bench.log->reader().read(Offset{0}, 1 << 20, true, Offset{5}).get());
  EXPECT_GT(bench.disk.operations() - before, second) << "computed anew only when it has left memory";
}

TEST(LogDamage, AReaderThatContinuesInAClosedSegmentNeedsFewReads) {
  LogBench bench;
  bench.config.index_interval_bytes = 1;
  bench.open();
  for (int i = 0; i < 1000; ++i) ASSERT_TRUE(bench.append({}));
  const std::uint64_t batch_bytes = bench.read(Offset{0}, 1)->size();
  ASSERT_TRUE(bench.log->appender().roll().run_inline());
  bench.close();
  bench.open(true);
  ASSERT_TRUE(bench.read(Offset{0}));
  const auto operations_from = [&](std::int64_t offset) {
    const std::uint64_t before = bench.disk.operations();
    const auto slice = bench.log->reader().read(Offset{offset}, 10 * batch_bytes, true, Offset{1000}).get();
    EXPECT_TRUE(slice && slice->bytes.position == static_cast<std::uint64_t>(offset) * batch_bytes);
    return bench.disk.operations() - before;
  };
  const std::uint64_t first = operations_from(500);
  const std::uint64_t next = operations_from(510);
  EXPECT_LT(next, first);
  EXPECT_LE(next, 5U) << "two for the index, two for one header, one for the records";
}

}  // namespace
}  // namespace muir::storage
