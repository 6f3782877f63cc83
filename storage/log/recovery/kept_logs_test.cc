#include "storage/log/recovery/kept_logs.h"

#include "storage/log/batches_testing.h"
#include "storage/log/recovery/kept_pieces.h"

namespace muir::storage::testing {
namespace {

// A log that keeps what it removes.  Each record has its own segment.
struct KeptLogs : ::testing::Test, LogBench {
  KeptLogs() {
    config.segment_bytes = 100;
    config.retention_ms = -1;
    config.kept_id = first_id;
  }

  void fill(const std::vector<std::int64_t>& ages_ms) {
    if (!log) open();
    for (const std::int64_t age_ms : ages_ms) ASSERT_TRUE(append({.timestamp = kTestTime - age_ms}));
    ASSERT_TRUE(log->flusher().flush().run_inline());
  }
  void retain() {
    log->set_config(config);
    ASSERT_TRUE(log->retention().delete_old_segments().run_inline());
  }
  void delete_records(std::int64_t end) {
    log->set_config(config);
    ASSERT_TRUE(log->retention().increment_log_start_offset(Offset{end}).run_inline());
  }
  void complete(bool closes = false) { ASSERT_TRUE(log->retention().complete_kept_log(closes).run_inline()); }

  void skip_to(std::int64_t start) {
    log->set_config(config);
    ASSERT_TRUE(log->truncator().truncate_fully_and_start_at(Offset{start}).run_inline());
  }

  using Ranges = std::vector<OffsetRange>;
  Ranges held(const Uuid& id) { return held_ranges(mark(id), *measure_segments(disk, path(id)).run_inline(), false); }
  static std::string path(const Uuid& id) { return kept_log_path("/data", "t", PartitionId{0}, id); }
  KeptMark mark(const Uuid& id) { return read_kept_mark(disk, path(id)).run_inline().value(); }
  // Returns the range of the mark, and the base offsets of the segments.
  std::string kept(const Uuid& id) {
    std::string text = std::to_string(mark(id).start.value) + "-" + std::to_string(mark(id).end.value) + ":";
    const auto names = disk.list(path(id)).get();
    for (const std::string& name : *names)
      if (name.ends_with(kLogSuffix)) text += std::to_string(offset_of_file(name)->value);
    return text;
  }

  const Uuid first_id = Uuid::from_halves(1, 1), second_id = Uuid::from_halves(2, 2);
};

TEST(KeptMark, ReadsThatOfAnEarlierRelease) {
  for (const char* const text : {"3 7 9 2 1\n", "3 7 9 2 1"}) {
    const auto mark = parse_kept_mark(text);
    ASSERT_TRUE(mark);
    EXPECT_TRUE(mark->is_whole && mark->end == Offset{9} && mark->bytes == 0 && !mark->is_closed);
  }
}

TEST(KeptMark, RejectsRangesThatCannotBe) {
  EXPECT_EQ(parse_kept_mark("0 9 9 2 0 0 0 0 1 -1 1 1 0 1 3 5 9\n").value().lacking.size(), 2U);
  for (const std::string ranges : {"1", "3 3", "1 10", "5 9 1 3", "x"})
    EXPECT_FALSE(parse_kept_mark("0 9 9 2 0 0 0 0 1 -1 1 1 0 " + ranges + "\n")) << ranges;
}

TEST_F(KeptLogs, LeavesOutWhatTheFormerRetentionWouldHaveRemoved) {
  fill({5000, 500, 500, 0});
  config.former_retention_ms = 1000;
  config.retention_ms = 100;
  retain();
  EXPECT_EQ(kept(first_id), "1-3:12");
}

TEST_F(KeptLogs, OldTimestampsDoNotPushOutYoungerRecords) {
  config.former_retention_ms = 1000;
  config.retention_ms = 100;
  fill({500, 500});
  retain();
  fill({5000, 5000, 0});
  retain();
  EXPECT_EQ(kept(first_id), "0-4:0123");
}

TEST_F(KeptLogs, RecordsBelongToTheNoteUnderWhichTheyWereRemoved) {
  fill({0, 0, 0, 0, 0});
  delete_records(2);
  config.former_kept_ids = {first_id};
  config.kept_id = second_id;
  delete_records(4);
  complete();
  EXPECT_EQ(kept(first_id), "0-2:01");
  EXPECT_EQ(kept(second_id), "2-4:23");
}

TEST_F(KeptLogs, AClosedOneTakesNothingMore) {
  fill({0, 0, 0, 0});
  delete_records(1);
  complete(true);
  config.former_kept_ids = {first_id};
  config.kept_id = second_id;
  delete_records(3);
  complete();
  EXPECT_EQ(kept(first_id), "0-1:0");
}

TEST_F(KeptLogs, AReplicaThatReturnsWithoutASkipKeepsLaterRemovals) {
  fill({0, 0, 0, 0});
  delete_records(1);
  complete(true);
  delete_records(3);
  complete();
  EXPECT_EQ(kept(first_id), "0-3:012");
}

TEST_F(KeptLogs, RemembersTheLossOfASegmentWhileItGrows) {
  fill({0, 0, 0, 0, 0, 0, 0});
  delete_records(3);
  retain();
  EXPECT_TRUE(mark(first_id).is_whole);
  ASSERT_TRUE(disk.remove(path(first_id) + "/" + offset_file_name(Offset{1}, kLogSuffix)).get());
  delete_records(6);
  retain();
  EXPECT_FALSE(mark(first_id).is_whole);
}

TEST_F(KeptLogs, FindsDamageInTheLastBatch) {
  fill({0, 0, 0});
  delete_records(2);
  complete();
  const std::string last = measure_segments(disk, path(first_id)).run_inline()->last_path;
  EXPECT_FALSE(has_damaged_end(disk, last, mark(first_id)).run_inline());
  const ByteView noise = as_bytes("?");
  ASSERT_TRUE(disk.open(last, OpenMode::read_write).get().value()->write(70, std::span(&noise, 1)).get());
  EXPECT_TRUE(has_damaged_end(disk, last, mark(first_id)).run_inline());
}

TEST_F(KeptLogs, ListsTheRecordsThatAreOnlyInTheStoreUntilTheyAreFetched) {
  config.is_tiered = config.uploads_segments = true;
  config.local_retention_bytes = 0;
  fill({0, 0, 0, 0, 0});
  log->tiering().set_uploaded_end(Offset{2});
  retain();
  delete_records(3);
  complete();
  EXPECT_EQ(kept(first_id), "0-3:2");
  EXPECT_EQ(mark(first_id).lacking, (std::vector<OffsetRange>{{Offset{0}, Offset{2}}}));
  for (const std::int64_t begin : {1, 0, 0}) {
    const bool is_lacking = !mark(first_id).lacking.empty();
    ASSERT_TRUE(disk.open(fetched_segment_path(path(first_id)), OpenMode::replace).get());
    const auto filled = log->retention().fill_kept_log(path(first_id), Offset{begin}, Offset{begin + 1}).run_inline();
    EXPECT_EQ(filled.has_value(), is_lacking);
  }
  EXPECT_EQ(kept(first_id), "0-3:012");
  EXPECT_TRUE(mark(first_id).is_whole && mark(first_id).lacking.empty());
}

TEST_F(KeptLogs, AFollowerThatMissesARemovalKeepsWhatItHadAndListsTheGap) {
  fill({0, 0});
  delete_records(1);
  skip_to(4);
  fill({0, 0});
  delete_records(5);
  complete();
  EXPECT_EQ(kept(first_id), "0-5:04");
  EXPECT_EQ(held(first_id), (Ranges{{Offset{0}, Offset{1}}, {Offset{4}, Offset{5}}}));
  EXPECT_TRUE(mark(first_id).knows_start && mark(first_id).knows_end);
}

TEST_F(KeptLogs, AReplicaThatComesLaterDoesNotKnowTheStart) {
  open();
  skip_to(4);
  fill({0, 0});
  delete_records(5);
  complete();
  EXPECT_EQ(kept(first_id), "4-5:4");
  EXPECT_FALSE(mark(first_id).knows_start);
}

TEST_F(KeptLogs, ASkipUnderTheNextNoteDoesNotExtendTheFormerOne) {
  fill({0, 0});
  delete_records(1);
  config.former_kept_ids = {first_id};
  config.kept_id = second_id;
  skip_to(4);
  fill({0, 0});
  delete_records(5);
  complete();
  EXPECT_EQ(kept(first_id), "0-1:0");
  EXPECT_FALSE(mark(first_id).knows_end);
  EXPECT_EQ(kept(second_id), "4-5:4");
}

TEST_F(KeptLogs, AReplicaThatReturnsToItsDiskKeepsEachBatchOnce) {
  config.segment_bytes = 1000;
  fill({0, 0});
  ASSERT_TRUE(append({.records = 4}));
  delete_records(3);
  complete(true);
  EXPECT_FALSE(mark(first_id).knows_end);
  for (const std::int64_t start : {0, 3, 2}) skip_to(start);  // A new log, and then the batch that has its start.
  ASSERT_TRUE(append({.records = 4}));
  fill({0, 0});
  delete_records(7);
  complete();
  EXPECT_EQ(kept(first_id), "0-7:02");
  EXPECT_EQ(measure_segments(disk, path(first_id)).run_inline()->bytes,
            std::ssize(make_batch({})) * 3 + std::ssize(make_batch({.records = 4})));
  EXPECT_EQ(held(first_id), (Ranges{{Offset{0}, Offset{7}}}));
}

TEST_F(KeptLogs, AfterAKillDuringARemovalTheKeptLogEndsWhereTheLogBegins) {
  fill({0, 0, 0, 0});
  config.retention_bytes = 1;
  retain();
  log.reset();
  for (const std::int64_t base_offset : {1, 2}) {  // These were not moved yet.
    const std::string name = "/" + offset_file_name(Offset{base_offset}, kLogSuffix);
    ASSERT_TRUE(disk.rename(path(first_id) + name, "/data/t-0" + name).get());
  }
  KeptMark interrupted = mark(first_id);
  interrupted.bytes = 0;
  ASSERT_TRUE(write_kept_mark(disk, path(first_id), interrupted).run_inline());
  config.retention_bytes = -1;
  open();
  complete();
  EXPECT_EQ(kept(first_id), "0-1:0");
  EXPECT_EQ(held(first_id), (Ranges{{Offset{0}, Offset{1}}}));
}

TEST_F(KeptLogs, AnEmptyLogThatReplacesTheReplicaTakesNothingAway) {
  fill({0, 0, 0, 0});
  delete_records(3);
  complete();
  skip_to(0);
  complete();
  skip_to(4);
  EXPECT_EQ(kept(first_id), "0-3:012");
}

TEST_F(KeptLogs, ServesTheLastSegmentOfARangeInSteps) {
  config.segment_bytes = 8 << 20;
  fill({0});
  ASSERT_TRUE(log->appender().roll().run_inline());
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(append({.value_bytes = 600'000}));
  delete_records(6);
  complete();
  KeptRead read{{Offset{0}, Offset{5}}};
  std::vector<std::size_t> counts;
  while (read.position >= 0) {
    const KeptBatches batches = read_kept_batches(disk, path(first_id), read).run_inline().value();
    EXPECT_EQ(batches.begin, Offset{1});
    counts.push_back(batches.bytes.size() / 600'000);
    read.position = batches.position;
  }
  EXPECT_EQ(counts, (std::vector<std::size_t>{2, 2, 0}));
}

TEST_F(KeptLogs, ServesNothingThatItLacksOrThatIsDamaged) {
  fill({0, 0, 0, 0});
  delete_records(3);
  complete();
  const auto error_of = [this](const KeptRead& read) {
    return read_kept_batches(disk, path(first_id), read).run_inline().error();
  };
  const OffsetRange second{Offset{1}, Offset{2}};
  EXPECT_FALSE(error_of({second}));
  EXPECT_EQ(error_of({{Offset{1}, Offset{4}}}), Errc::closed);
  EXPECT_EQ(error_of({{Offset{2}, Offset{2}}}), Errc::closed);
  for (const std::int64_t position : {-1, 5, 1 << 20}) EXPECT_TRUE(error_of({second, position})) << position;
  EXPECT_EQ(error_of({second, 0, Offset{1}}), Errc::corrupt_batch);
  const std::string segment = path(first_id) + "/" + offset_file_name(Offset{1}, kLogSuffix);
  disk.flip_bit(segment, 70, 0);
  EXPECT_EQ(error_of({second}), Errc::corrupt_batch);
  ASSERT_TRUE(disk.remove(segment).get());
  EXPECT_EQ(error_of({second}), Errc::closed);
}

TEST_F(KeptLogs, TakesEarlierRecordsOnlyIfTheyAdjoinItsOwn) {
  open();
  skip_to(4);
  fill({0, 0});
  delete_records(5);
  complete();
  const auto add = [this](std::int64_t begin, std::int64_t end) {
    disk.put(fetched_segment_path(path(first_id)), make_batch({.base_offset = begin}));
    return add_fetched_segment(disk, path(first_id), {Offset{begin}, Offset{end}}).run_inline().has_value();
  };
  EXPECT_FALSE(add(2, 3));
  EXPECT_TRUE(add(3, 4));
  EXPECT_FALSE(add(3, 4));
  EXPECT_EQ(kept(first_id), "3-5:34");
}

}  // namespace
}  // namespace muir::storage::testing
