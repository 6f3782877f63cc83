#include "storage/log/log_tiering.h"

#include "storage/log/batches_testing.h"

namespace muir::storage::testing {
namespace {

// A log with one record of producer 7 in each of four segments.
struct TieredBench : LogBench {
  explicit TieredBench(std::uint64_t seed = 0, int records = 4) : LogBench(seed) {
    config.segment_bytes = 100;
    config.is_tiered = config.uploads_segments = true;
    config.local_retention_bytes = 0;
    open();
    for (int i = 0; i < records; ++i) EXPECT_TRUE(append({.producer_id = 7, .producer_epoch = 0, .base_sequence = i}));
  }

  void retain_with_uploads_to(int end) {
    ASSERT_TRUE(log->flusher().flush().run_inline());
    log->tiering().set_uploaded_end(Offset{end});
    ASSERT_TRUE(log->retention().delete_old_segments().run_inline());
  }
};

TEST(LogTiering, DeletesOnlyUploadedSegmentsAndKeepsTheLogStart) {
  TieredBench bench;
  bench.retain_with_uploads_to(2);
  EXPECT_EQ(bench.log->segment_count(), 2U);
  bench.close();
  bench.open(true);
  EXPECT_EQ(bench.log->log_start_offset(), Offset{0});
  EXPECT_EQ(bench.log->tiering().local_start_offset(), Offset{2});
  EXPECT_EQ(bench.read(Offset{1}).error(), Errc::offset_out_of_range);
  bench.log->set_config({});
  EXPECT_EQ(bench.log->log_start_offset(), Offset{2});
}

TEST(LogTiering, SyncsTheSnapshotOfAKilledProcessBeforeItDeletesTheRecords) {
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    TieredBench bench(seed);
    bench.log.reset();
    bench.open();
    bench.retain_with_uploads_to(2);
    bench.crash();
    EXPECT_TRUE(
        decode_producer_snapshot(bench.disk.content("/data/t-0/" + offset_file_name(Offset{2}, kSnapshotSuffix))));
  }
}

TEST(LogTiering, ClosesTheActiveSegmentForItsUpload) {
  TieredBench bench;
  bench.retain_with_uploads_to(3);
  const auto next = bench.log->tiering().open_next_upload().run_inline();
  ASSERT_TRUE(next && *next);
  EXPECT_EQ((*next)->base_offset, Offset{3});
  EXPECT_EQ((*next)->prefix.end_offset, Offset{4});
}

TEST(LogTiering, RollsByTheArrivalOfTheFirstRecordOrLaterByItsTimestamp) {
  constexpr std::int64_t kAgeMs = 10'000, kHeldMs = 2'000;
  for (const bool has_old_timestamp : {false, true}) {
    TieredBench bench(0, 0);
    bench.clock.advance(std::chrono::hours{1});
    EXPECT_FALSE(bench.log->tiering().must_roll(kAgeMs, kHeldMs)) << "it is empty";
    EXPECT_EQ(bench.log->tiering().upload_wait_ms(), 0);
    ASSERT_TRUE(bench.append({.timestamp = bench.clock.wall_ms() + (has_old_timestamp ? -kAgeMs : kAgeMs)}));
    for (std::int64_t waited_ms = 0; waited_ms <= kAgeMs; waited_ms += 1000) {
      EXPECT_EQ(bench.log->tiering().must_roll(kAgeMs, kHeldMs), waited_ms >= (has_old_timestamp ? kHeldMs : kAgeMs));
      EXPECT_EQ(bench.log->tiering().upload_wait_ms(), std::max<std::int64_t>(waited_ms, 1));
      bench.clock.advance(std::chrono::seconds{1});
    }
  }
}

TEST(LogTiering, KnowsTheWaitOfAClosedSegmentAfterARestart) {
  LogBench bench;
  bench.config.is_tiered = bench.config.uploads_segments = true;
  bench.open();
  for (int i = 0; i < 2; ++i) {
    ASSERT_TRUE(bench.append({.timestamp = bench.clock.wall_ms()}));
    bench.clock.advance(std::chrono::seconds{10});
  }
  ASSERT_TRUE(bench.log->appender().roll().run_inline());
  bench.close();
  bench.open(true);
  LogTiering& tiering = bench.log->tiering();
  EXPECT_EQ(tiering.upload_wait_ms(), -1);
  tiering.note_seen_in_store(Offset{0});
  tiering.learn_upload_wait().run_inline();
  EXPECT_GE(tiering.upload_wait_ms(), 20'000);
  tiering.set_uploaded_end(Offset{2});
  EXPECT_EQ(tiering.upload_wait_ms(), 0);
}

TEST(LogTiering, DoesNotWaitForTheStoreWithRecordsPastRetention) {
  TieredBench bench;
  bench.config.retention_bytes = 1;
  bench.log->set_config(bench.config);
  bench.retain_with_uploads_to(0);
  EXPECT_EQ(bench.log->log_start_offset(), Offset{3});
}

TEST(LogTiering, KeepsTheLogStartWhenItIsTruncatedIntoTheRemotePart) {
  TieredBench bench;
  bench.retain_with_uploads_to(3);
  ASSERT_TRUE(bench.log->truncator().truncate_to(Offset{2}).run_inline());
  EXPECT_EQ(bench.log->log_start_offset(), Offset{0});
  EXPECT_EQ(bench.log->log_end_offset(), Offset{0});
  EXPECT_EQ(bench.log->tiering().uploaded_end(), Offset{0});
}

TEST(LogTiering, HasTheEpochsOfRecordsWhoseDeletionWasUndone) {
  TieredBench bench;
  const std::vector<EpochEntry> epochs = bench.log->leader_epochs().entries();
  ASSERT_TRUE(bench.log->retention().increment_log_start_offset(Offset{4}).run_inline());
  bench.close();
  bench.log_start_offset = Offset{0};
  bench.open(true);
  ASSERT_EQ(bench.log->log_start_offset(), Offset{0});
  EXPECT_EQ(bench.log->leader_epochs().entries(), epochs);
}

TEST(LogTiering, ALogWithoutAStoreHasSuchEpochsTooAfterACrash) {
  TieredBench bench;
  const std::vector<EpochEntry> epochs = bench.log->leader_epochs().entries();
  ASSERT_TRUE(bench.log->retention().increment_log_start_offset(Offset{4}).run_inline());
  bench.close();
  bench.config.is_tiered = bench.config.uploads_segments = false;
  bench.log_start_offset = Offset{0};
  bench.open(false);
  ASSERT_EQ(bench.log->log_start_offset(), Offset{0});
  EXPECT_EQ(bench.log->leader_epochs().entries(), epochs);
}

TEST(LogTiering, StartsAfterAPrefixWhollyOrNotAtAllInAPowerCut) {
  const LogPrefix prefix = TieredBench().log->tiering().prefix_before(Offset{3}).run_inline().value();
  bool has_finished = false;
  for (std::uint64_t seed = 0; !has_finished; ++seed) {
    SCOPED_TRACE(seed);
    TieredBench bench(seed, 1);
    ASSERT_TRUE(bench.log->flusher().flush().run_inline());
    bench.disk.fail_from(bench.disk.operations() + seed / 8);
    has_finished = bench.log->truncator().start_after(prefix).run_inline().has_value();
    bench.crash();
    bench.disk.heal();
    bench.open();
    ASSERT_EQ(bench.log->log_start_offset(), Offset{0});
    if (!has_finished && bench.log->log_end_offset() <= Offset{1}) continue;
    ASSERT_EQ(bench.log->tiering().local_start_offset(), Offset{3});
    ASSERT_EQ(bench.log->leader_epochs().entries(), prefix.epochs.entries());
    ASSERT_NE(bench.log->producers().find(ProducerId{7}), nullptr);
  }
}

}  // namespace
}  // namespace muir::storage::testing
