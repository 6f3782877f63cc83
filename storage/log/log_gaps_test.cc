#include "storage/log/log_gaps.h"

#include <gtest/gtest.h>

#include "storage/log/batches_testing.h"

namespace muir::storage {
namespace {

// A replica with four segments of six records.  Each transaction of producer 7 is aborted in the next segment.
struct LostFiles : ::testing::Test, testing::LogBench {
  void SetUp() override {
    is_of_broker = has_other_copy = true;
    open();
    for (int segment = 0; segment < 4; ++segment) {
      if (segment > 0) {
        ASSERT_TRUE(log->appender().roll().run_inline());
      }
      ASSERT_TRUE(append({.records = 2}));
      ASSERT_TRUE(replicate(testing::make_marker(7, 0, true, log->log_end_offset().value)));
      ASSERT_TRUE(append({.records = 2}));
      ASSERT_TRUE(replicate(testing::make_batch({.producer_id = 7,
                                                 .producer_epoch = 0,
                                                 .base_sequence = segment,
                                                 .is_transactional = true,
                                                 .base_offset = log->log_end_offset().value,
                                                 .leader_epoch = 0})));
      intact.push_back(*read(Offset{6 * segment}));
    }
    intact_aborted = aborted();
    ASSERT_EQ(intact_aborted.size(), 3u);
    close();
  }

  static std::string path_of(std::int64_t base_offset, std::string_view suffix) {
    return "/data/t-0/" + offset_file_name(Offset{base_offset}, suffix);
  }
  void lose(std::int64_t base_offset, std::string_view suffix = kLogSuffix) {
    ASSERT_TRUE(disk.remove(path_of(base_offset, suffix)).get());
  }
  void flip(const std::string& path, std::size_t position) {
    const std::byte flipped = disk.content(path).at(position) ^ std::byte{1};
    const ByteView bytes(&flipped, 1);
    ASSERT_TRUE((*disk.open(path, OpenMode::read_write).get())->write(position, {&bytes, 1}).get());
  }
  std::vector<AbortedTxn> aborted() { return *log->reader().aborted_transactions(Offset{0}, Offset{24}).run_inline(); }
  void fill(std::size_t segment) {
    ASSERT_TRUE(log->gaps().first());
    ASSERT_TRUE(log->gaps()
                    .fill(*log->gaps().first(), intact[segment], Offset{6 * static_cast<int>(segment + 1)})
                    .run_inline());
  }
  void expect_intact() {
    EXPECT_FALSE(log->gaps().first());
    for (std::size_t i = 0; i < intact.size(); ++i) EXPECT_EQ(*read(Offset{6 * static_cast<int>(i)}), intact[i]);
    EXPECT_EQ(aborted(), intact_aborted);
  }
  void expect_only_a_damaged_batch_to_go() {
    recovery_point = Offset{0};
    high_watermark = Offset{24};
    flip(path_of(18, kLogSuffix), 8);  // The length.
    open(true);
    EXPECT_EQ(log->gaps().first(), (LogGap{Offset{18}, Offset{20}}));
    EXPECT_EQ(log->log_end_offset(), Offset{24});
  }

  std::vector<OwnedBytes> intact;
  std::vector<AbortedTxn> intact_aborted;
};

TEST_F(LostFiles, AMissingSegmentFailsReadsUntilItIsFilled) {
  lose(6);
  open(true);
  EXPECT_EQ(log->gaps().first(), (LogGap{Offset{6}, Offset{12}}));
  EXPECT_EQ(read(Offset{8}).error(), Errc::corrupt_segment);
  fill(1);
  expect_intact();
  crash();
  open();
  expect_intact();
}

TEST_F(LostFiles, TheLogStartStaysAlsoIfTheRepairIsInterrupted) {
  for (const auto suffix : {kLogSuffix, kIndexSuffix, kTimeIndexSuffix, kTxnIndexSuffix, kSnapshotSuffix})
    for (const int base_offset : {0, 6}) lose(base_offset, suffix);
  for (const std::size_t segment : {0u, 1u}) {
    open(true);
    EXPECT_EQ(log->log_start_offset(), Offset{0});
    fill(segment);
    close();
  }
  open(true);
  expect_intact();
}

TEST_F(LostFiles, ACompactedLogRemembersItsGapAndIsNotCleaned) {
  config.cleanup_compact = true;
  lose(12);
  open(true);
  close();
  open(true);
  EXPECT_EQ(log->compactor().cleanable().last_stable_offset, Offset{0});
  fill(2);
  expect_intact();
}

TEST_F(LostFiles, TheInventoryRemembersAGapWithoutItsMarker) {
  config.cleanup_compact = true;
  lose(0);
  open(true);
  close();
  lose(6, kGapSuffix);
  open(true);
  fill(0);
  expect_intact();
}

TEST_F(LostFiles, ADamagedLastIndexEntryDoesNotStopAppends) {
  config.index_interval_bytes = 0;
  lose(18, kIndexSuffix);
  open(true);
  close();
  flip(path_of(18, kIndexSuffix), disk.content(path_of(18, kIndexSuffix)).size() - 8);
  open(true);
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(append({.records = 1}));
  EXPECT_TRUE(read(Offset{26}));
}

TEST_F(LostFiles, ASegmentThatOverlapsTheNextOnesIsCutBack) {
  for (const bool is_clean : {true, false}) {
    const std::array<ByteView, 3> parts{intact[0], intact[1], intact[2]};
    ASSERT_TRUE((*disk.open(path_of(0, kLogSuffix), OpenMode::replace).get())->write(0, parts).get());
    if (!is_clean) recovery_point = Offset{0};
    open(is_clean);
    if (is_clean) {
      ASSERT_TRUE(log->gaps().dismiss({Offset{6}, Offset{6}}).run_inline());
    }
    expect_intact();
    close();
  }
}

TEST_F(LostFiles, ADamagedEpochIsCorrectedAlsoAfterARebuild) {
  lose(6, kIndexSuffix);
  flip(path_of(6, kLogSuffix), wire::kBatchMagicAt - 2);
  open(true);
  expect_intact();
}

TEST_F(LostFiles, ADamagedOffsetDoesNotConfirmAnotherOne) {
  flip(path_of(18, kLogSuffix), 6);
  flip(path_of(18, kLogSuffix), testing::make_batch({.records = 2}).size() + 4);
  open();
  EXPECT_EQ(log->gaps().first(), (LogGap{Offset{18}, Offset{21}}));
}

TEST_F(LostFiles, ACopiedLastBatchAfterAGapOfCompactionSurvivesACrash) {
  config.cleanup_compact = true;
  open(true);
  for (const int base_offset : {26, 31}) {
    ASSERT_TRUE(replicate(testing::make_batch({.records = 1, .base_offset = base_offset, .leader_epoch = 0})));
    for (int crash = 0; crash < 2; ++crash) {
      log.reset();
      open();
      EXPECT_EQ(log->log_end_offset(), Offset{base_offset + 1});
    }
  }
}

TEST_F(LostFiles, ASmallRaiseOfTheLastUnsyncedOffsetDoesNotPassForCompaction) {
  config.cleanup_compact = true;
  open(true);
  ASSERT_TRUE(replicate(testing::make_batch({.records = 1, .base_offset = 24, .leader_epoch = 0})));
  log.reset();
  flip(path_of(18, kLogSuffix), intact.back().size() + 7);
  open();
  EXPECT_EQ(log->log_end_offset(), Offset{24});
}

TEST_F(LostFiles, AFlippedBitIsFoundOnTopOfAGapOfCompaction) {
  config.cleanup_compact = true;
  open(true);
  ASSERT_TRUE(replicate(testing::make_batch({.records = 1, .base_offset = 40, .leader_epoch = 0})));
  ASSERT_TRUE(log->compactor().note_all_deletions().run_inline());
  log.reset();
  flip(path_of(18, kLogSuffix), intact.back().size() + 5);
  open();
  EXPECT_EQ(log->log_end_offset(), Offset{24});
}

TEST_F(LostFiles, CommittedRecordsAfterDamageStayAlsoAboveTheRecoveryPoint) {
  recovery_point = Offset{0};
  high_watermark = Offset{24};
  flip(path_of(6, kLogSuffix), intact[1].size() - 1);
  flip(path_of(18, kLogSuffix), wire::kBatchHeaderBytes);
  open();
  EXPECT_EQ(log->gaps().all(), (std::vector<LogGap>{{Offset{11}, Offset{12}}, {Offset{18}, Offset{20}}}));
  EXPECT_EQ(log->log_end_offset(), Offset{24});
}

TEST_F(LostFiles, CommittedRecordsStayWhenAnIndexIsRebuiltWithoutARecoveryPoint) {
  lose(18, kIndexSuffix);
  expect_only_a_damaged_batch_to_go();
}

TEST_F(LostFiles, CommittedRecordsStayWhenTheEpochsAreRebuiltWithoutARecoveryPoint) {
  ASSERT_TRUE(disk.remove("/data/t-0/leader-epoch-checkpoint").get());
  expect_only_a_damaged_batch_to_go();
}

TEST_F(LostFiles, ARaisedOffsetBeforeALostEndBelongsToTheGap) {
  const std::size_t first_batch = testing::make_batch({.records = 2}).size();
  for (const bool is_clean : {true, false}) {
    ASSERT_TRUE((*disk.open(path_of(6, kLogSuffix), OpenMode::read_write).get())->truncate(first_batch + 20).get());
    flip(path_of(6, kLogSuffix), 7);
    open(is_clean);
    EXPECT_EQ(log->gaps().first(), (LogGap{Offset{6}, Offset{12}}));
    fill(1);
    expect_intact();
    close();
    recovery_point = Offset{0};
    high_watermark = Offset{24};
  }
}

TEST_F(LostFiles, ABatchWithADoubtfulOffsetStaysWithTheDamagedBytes) {
  OwnedBytes bytes = testing::make_batch({.records = 2, .base_offset = 7, .leader_epoch = 0});
  bytes.resize(bytes.size() + 20);
  disk.put(path_of(6, kLogSuffix), bytes);
  for (int start = 0; start < 2; ++start) {
    open(true);
    EXPECT_EQ(log->gaps().first(), (LogGap{Offset{6}, Offset{12}}));
    ASSERT_EQ(disk.content(path_of(12, kDamagedSuffix)), bytes);
    close();
  }
}

TEST_F(LostFiles, ADamagedSegmentWithAnEarlierGapOfCompactionKeepsItsLastBatch) {
  OwnedBytes bytes = testing::make_batch({.records = 1, .base_offset = 7, .leader_epoch = 0});
  const OwnedBytes last = testing::make_batch({.records = 1, .base_offset = 9, .leader_epoch = 0});
  bytes.insert(bytes.end(), last.begin(), last.end());
  bytes.resize(bytes.size() + 20);
  disk.put(path_of(6, kLogSuffix), bytes);
  remove_mark();
  open(true);
  EXPECT_EQ(log->gaps().first(), (LogGap{Offset{10}, Offset{12}}));
}

TEST_F(LostFiles, ACopyOfAFormerlyCompactedLogKeepsAllBatches) {
  open(true);
  ASSERT_TRUE(replicate(testing::make_batch({.records = 1, .base_offset = 25, .leader_epoch = 0})));
  close();
  const auto before = disk.content(path_of(18, kLogSuffix));
  ASSERT_TRUE(disk.open(path_of(27, kLogSuffix), OpenMode::create).get());
  open();
  ASSERT_TRUE(replicate(testing::make_batch({.records = 1, .base_offset = 27, .leader_epoch = 0})));
  for (const bool is_clean : {true, true, false}) {
    close();
    open(is_clean);
    EXPECT_EQ(disk.content(path_of(18, kLogSuffix)), before);
  }
}

TEST_F(LostFiles, ASmallRaiseOverTheStoredEndDoesNotPassForCompaction) {
  config.cleanup_compact = true;
  open(true);
  ASSERT_TRUE(replicate(testing::make_batch({.records = 1, .base_offset = 24, .leader_epoch = 0})));
  log.reset();
  high_watermark = Offset{30};
  flip(path_of(18, kLogSuffix), intact.back().size() + 6);
  open();
  EXPECT_EQ(log->log_end_offset(), Offset{24});
}

TEST_F(LostFiles, AnyFlippedBitOfATransactionIndexIsNoticedWhileTheLogIsOpen) {
  open(true);
  for (std::size_t position = 0; position < AbortedTxn::kBytes; ++position) {
    flip(path_of(12, kTxnIndexSuffix), position);
    ASSERT_FALSE(log->reader().aborted_transactions(Offset{0}, Offset{24}).run_inline());
    ASSERT_EQ(log->gaps().damaged_transaction_index(), Offset{12});
    ASSERT_TRUE(log->gaps().cut_out_damage(Offset{12}).run_inline());
    expect_intact();
  }
}

TEST_F(LostFiles, EpochsOfSingleBatchesSurviveOldFiles) {
  const OwnedBytes old_epochs = disk.content("/data/t-0/leader-epoch-checkpoint");
  open(true);
  for (const int epoch : {1, 2, 3})
    ASSERT_TRUE(replicate(testing::make_batch({.records = 1, .base_offset = 23 + epoch, .leader_epoch = epoch})));
  const std::vector<EpochEntry> epochs = log->leader_epochs().entries();
  close();
  recovery_point = Offset{24};
  open(true);
  EXPECT_EQ(log->leader_epochs().entries(), epochs);
  close();
  disk.put("/data/t-0/leader-epoch-checkpoint", old_epochs);
  open(true);
  EXPECT_EQ(log->leader_epochs().entries(), epochs);
}

TEST_F(LostFiles, ADamagedFirstEpochIsCorrectedWithoutTheFile) {
  ASSERT_TRUE(disk.remove("/data/t-0/leader-epoch-checkpoint").get());
  flip(path_of(0, kLogSuffix), wire::kBatchMagicAt - 2);
  recovery_point = Offset{0};
  open();
  expect_intact();
}

TEST_F(LostFiles, ADamagedOffsetIndexHidesNoAbortedTransaction) {
  config.index_interval_bytes = 0;
  lose(6, kIndexSuffix);
  open(true);
  close();
  const std::string index = path_of(6, kIndexSuffix);
  for (std::size_t position = 0; position < disk.content(index).size(); ++position) {
    const OwnedBytes before = disk.content(index);
    flip(index, position);
    open(true);
    const auto slice = log->reader().read(Offset{6}, 1 << 20, true, Offset{24}).get();
    ASSERT_TRUE(slice);
    EXPECT_EQ(log->reader().aborted_transactions_in(*slice, Offset{6}).get()->size(), 2u) << position;
    close();
    disk.put(index, before);
  }
}

TEST_F(LostFiles, ALeaderCorrectsTheEpochOfItsOnlyBatch) {
  open(true);
  ASSERT_TRUE(log->truncator().truncate_to(Offset{2}).run_inline());
  const OwnedBytes batch = *read(Offset{0});
  close();
  ASSERT_TRUE(disk.remove("/data/t-0/leader-epoch-checkpoint").get());
  flip(path_of(0, kLogSuffix), wire::kBatchMagicAt - 2);
  open();
  ASSERT_TRUE(log->appender().assign_epoch_start_offset(Epoch{1}, Offset{2}).run_inline());
  EXPECT_EQ(*read(Offset{0}), batch);
}

TEST_F(LostFiles, TheIndexOfALostSegmentShowsARaisedOffsetBeforeIt) {
  config.cleanup_compact = true;
  lose(18);
  flip(path_of(12, kLogSuffix), intact[2].size() - testing::make_batch({}).size() + 6);
  open();
  EXPECT_EQ(log->log_end_offset(), Offset{17});
}

TEST_F(LostFiles, ADamagedEpochDoesNotSpreadToTheNextBatch) {
  open(true);
  ASSERT_TRUE(log->truncator().truncate_to(Offset{3}).run_inline());
  const OwnedBytes batches = *read(Offset{0});
  close();
  ASSERT_TRUE(disk.remove("/data/t-0/leader-epoch-checkpoint").get());
  flip(path_of(0, kLogSuffix), wire::kBatchMagicAt - 2);
  open();
  EXPECT_EQ(*read(Offset{0}), batches);
}

TEST_F(LostFiles, AGapDoesNotFailTheStartOnAFullDisk) {
  lose(6);
  disk.fill_between(disk.operations(), disk.operations() + 10'000);
  ASSERT_NO_FATAL_FAILURE(open(true));
  EXPECT_EQ(log->gaps().first(), (LogGap{Offset{6}, Offset{12}}));
}

TEST_F(LostFiles, DamagedBytesStayUntilTheNextSegmentIsDeleted) {
  flip(path_of(6, kLogSuffix), wire::kBatchHeaderBytes);
  OwnedBytes damaged = disk.content(path_of(6, kLogSuffix));
  damaged.resize(testing::make_batch({.records = 2}).size());
  lose(6, kIndexSuffix);
  config.retention_bytes = static_cast<std::int64_t>(intact.back().size());
  open(true);
  ASSERT_TRUE(log->gaps().dismiss({Offset{6}, Offset{8}}).run_inline());
  EXPECT_EQ(disk.content(path_of(8, kDamagedSuffix)), damaged);
  ASSERT_TRUE(log->retention().delete_old_segments(true).run_inline());
  EXPECT_FALSE(disk.exists(path_of(8, kDamagedSuffix)));
}

TEST_F(LostFiles, AnOldSegmentLosesTheBatchesThatALaterLeaderHasReplaced) {
  open(true);
  for (const int base_offset : {24, 28}) {
    ASSERT_TRUE(log->appender().roll().run_inline());
    ASSERT_TRUE(replicate(testing::make_batch({.records = 4, .base_offset = base_offset, .leader_epoch = 1})));
  }
  close();
  disk.put(path_of(24, kLogSuffix), testing::make_batch({.records = 2, .base_offset = 24, .leader_epoch = 0}));
  disk.put(path_of(24, kTimeIndexSuffix), {});
  open(true);
  EXPECT_EQ(log->gaps().first(), (LogGap{Offset{24}, Offset{28}}));
}

// Only the last segment is local.  It aborts a transaction that has begun in the store.
struct LostFilesOfTieredLog : LostFiles {
  void SetUp() override {
    config.is_tiered = config.uploads_segments = true;
    LostFiles::SetUp();
    config.local_retention_bytes = static_cast<std::int64_t>(intact.back().size());
    open(true);
    log->tiering().set_uploaded_end(Offset{18});
    ASSERT_EQ(*log->retention().delete_old_segments().run_inline(), 3u);
    close();
  }
};

TEST_F(LostFilesOfTieredLog, TheFirstSnapshotIsRestoredFromALaterOne) {
  const OwnedBytes snapshot =
      rewind_producer_snapshot(disk.content(path_of(24, kSnapshotSuffix)), intact_aborted, Offset{18});
  flip(path_of(18, kSnapshotSuffix), 20);
  lose(24, kSnapshotSuffix);
  open();
  ASSERT_TRUE(log->gaps().lack_first_producers());
  ASSERT_TRUE(log->gaps().restore_first_producers(Offset{18}, snapshot).run_inline());
  EXPECT_FALSE(log->gaps().first());
  EXPECT_EQ(*log->reader().aborted_transactions(Offset{18}, Offset{24}).run_inline(),
            std::vector{intact_aborted.back()});
  EXPECT_EQ(log->last_stable_offset(), Offset{23});
}

TEST_F(LostFilesOfTieredLog, TheEndOfTieringIsNoLossOfTheFirstSegments) {
  config.is_tiered = config.uploads_segments = false;
  open();
  EXPECT_TRUE(log->gaps().all().empty());
  EXPECT_EQ(log->log_start_offset(), Offset{18});
}

TEST_F(LostFilesOfTieredLog, TheChecksumShowsAWrongEpochOfUploadedRecords) {
  const ByteView epochs = as_bytes(std::string_view("0\n2\n0 0\n1 9\n"));
  disk.put("/data/t-0/leader-epoch-checkpoint", OwnedBytes(epochs.begin(), epochs.end()));
  open(true);
  EXPECT_EQ(log->leader_epochs().entries(), (std::vector<EpochEntry>{{Epoch{0}, Offset{18}}}));
}

TEST_F(LostFiles, ATruncationIntoAGapEndsTheLogBeforeIt) {
  lose(6);
  open(true);
  ASSERT_TRUE(log->truncator().truncate_to(Offset{9}).run_inline());
  EXPECT_EQ(log->log_end_offset(), Offset{6});
  EXPECT_FALSE(log->gaps().first());
}

TEST_F(LostFiles, OnlyALeadersRetentionRaisesTheLogStartAndLeavesNoGap) {
  config.retention_bytes = static_cast<std::int64_t>(intact.back().size());
  open(true);
  EXPECT_EQ(*log->retention().delete_old_segments(false).run_inline(), 0u);
  EXPECT_EQ(*log->retention().delete_old_segments(true).run_inline(), 3u);
  log.reset();
  open();
  EXPECT_EQ(log->log_start_offset(), Offset{18});
  EXPECT_FALSE(log->gaps().first());
}

TEST_F(LostFiles, ACheckpointAloneDoesNotRaiseTheLogStart) {
  for (const bool is_clean : {true, false}) {
    log_start_offset = Offset{20};
    open(is_clean);
    expect_intact();
    close();
  }
  ASSERT_TRUE(disk.remove("/data/t-0/leader-epoch-checkpoint").get());
  log_start_offset = Offset{20};
  open();
  expect_intact();
}

TEST_F(LostFiles, TheBatchesOverruleAWrongEpochInTheFile) {
  for (const bool is_clean : {true, false}) {
    flip("/data/t-0/leader-epoch-checkpoint", 4);
    open(is_clean);
    EXPECT_EQ(log->recovery().mended, kLeaderEpochFile);
    expect_intact();
    close();
  }
}

TEST_F(LostFiles, AnOpenTransactionSurvivesTheLossOfAllSnapshots) {
  for (const int offset : {6, 12, 18, 24}) lose(offset, kSnapshotSuffix);
  open(true);
  ASSERT_TRUE(replicate(testing::make_marker(7, 0, true, 24)));
  EXPECT_EQ(aborted().back().first_offset, Offset{23});
}

TEST_F(LostFiles, TheFilesThatCompactionHasReplacedDoNotExcuseALoss) {
  config.cleanup_compact = true;
  for (const auto* suffix : {".log.deleted", ".index.deleted"})
    ASSERT_TRUE(disk.open(path_of(0, suffix), OpenMode::create).get());
  lose(0);
  open();
  fill(0);
  expect_intact();
}

TEST_F(LostFiles, AMissingOrDamagedTransactionIndexIsRebuilt) {
  for (std::size_t position = 0; position < AbortedTxn::kBytes; ++position) {
    lose(6, kTxnIndexSuffix);
    flip(path_of(18, kTxnIndexSuffix), position);
    open(true);
    expect_intact();
    close();
  }
}

TEST_F(LostFiles, AReplicaMakesAGapOfADamagedMarkerAndKeepsTheSyncedRecordsAfterIt) {
  const OwnedBytes marker = testing::make_marker(7, 0, true, 20);
  lose(24, kSnapshotSuffix);
  flip(path_of(18, kLogSuffix), testing::make_batch({.records = 2}).size() + marker.size() - 1);
  for (const bool is_clean : {false, true}) {
    open(is_clean);
    EXPECT_EQ(log->log_end_offset(), Offset{24});
    ASSERT_EQ(log->gaps().first(), (LogGap{Offset{20}, Offset{21}}));
    EXPECT_TRUE(log->gaps().hide_producers());
    if (!is_clean) close();
  }
  ASSERT_TRUE(log->gaps().fill(*log->gaps().first(), marker, Offset{21}).run_inline());
  EXPECT_FALSE(log->gaps().hide_producers());
  EXPECT_EQ(aborted(), intact_aborted);
  ASSERT_TRUE(replicate(testing::make_marker(7, 0, true, 24)));
  EXPECT_EQ(aborted().back().first_offset, Offset{23});
}

TEST_F(LostFiles, WhatWasDerivedWithoutASegmentIsRebuiltWithIt) {
  lose(6);
  lose(12, kTxnIndexSuffix);
  for (const int offset : {12, 18, 24}) lose(offset, kSnapshotSuffix);
  open(true);
  EXPECT_NE(aborted(), intact_aborted);
  fill(1);
  expect_intact();
}

TEST_F(LostFiles, DamageOfARunningLogBecomesAGap) {
  open(true);
  flip(path_of(6, kLogSuffix), wire::kBatchHeaderBytes);
  ASSERT_TRUE(log->gaps().cut_out_damage(Offset{6}).run_inline());
  EXPECT_EQ(log->gaps().all(), (std::vector<LogGap>{{Offset{6}, Offset{8}}}));
  EXPECT_TRUE(read(Offset{8}));
}

TEST_F(LostFiles, TheInventoryShowsALossInACompactedOrTieredLog) {
  for (const int base_offset : {12, 0}) {
    config.is_tiered = base_offset == 0;
    config.cleanup_compact = !config.is_tiered;
    open(true);
    close();
    for (const auto suffix : {kLogSuffix, kIndexSuffix, kTimeIndexSuffix, kTxnIndexSuffix, kSnapshotSuffix})
      lose(base_offset, suffix);
    open(true);
    fill(static_cast<std::size_t>(base_offset / 6));
    expect_intact();
    close();
  }
}

TEST_F(LostFiles, AnOldMarkOfACleanStopDoesNotVouchForLaterRecords) {
  open(true);
  ASSERT_TRUE(replicate(testing::make_marker(7, 0, true, 24)));
  log.reset();
  open(true);
  EXPECT_EQ(aborted().back().first_offset, Offset{23});
}

TEST_F(LostFiles, ADamagedOffsetOfTheLastBatchDoesNotPassForCompaction) {
  config.cleanup_compact = true;
  flip(path_of(18, kLogSuffix),
       2 * testing::make_batch({.records = 2}).size() + testing::make_marker(7, 0, true, 0).size() + 5);
  open();
  EXPECT_EQ(log->log_end_offset(), Offset{23});
}

TEST_F(LostFiles, TheOnlyReplicaLosesOnlyTheBatchOrMarkerWithTheDamage) {
  has_other_copy = false;
  const std::size_t marker_end =
      testing::make_batch({.records = 2}).size() + testing::make_marker(7, 0, true, 0).size();
  for (std::size_t position = 0; position < marker_end; ++position) {
    SCOPED_TRACE(position);
    flip(path_of(18, kLogSuffix), position);
    open();
    ASSERT_EQ(log->log_end_offset(), Offset{24});
    const auto rest = read(Offset{21});
    ASSERT_TRUE(rest) << rest.error();
    EXPECT_EQ(*rest, OwnedBytes(intact[3].begin() + static_cast<int>(marker_end), intact[3].end()));
    EXPECT_EQ(aborted().back().first_offset, Offset{17});
    log.reset();
    const ByteView whole = intact[3];
    ASSERT_TRUE((*disk.open(path_of(18, kLogSuffix), OpenMode::replace).get())->write(0, {&whole, 1}).get());
  }
}

}  // namespace
}  // namespace muir::storage
