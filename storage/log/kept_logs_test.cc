#include "storage/log/kept_logs.h"

#include "storage/log/batches_testing.h"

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
  EXPECT_EQ(parse_kept_mark("0 9 9 2 0 0 0 0 1 -1 1 3 5 9\n").value().remote.size(), 2U);
  for (const std::string ranges : {"1", "3 3", "1 10", "5 9 1 3", "x"})
    EXPECT_FALSE(parse_kept_mark("0 9 9 2 0 0 0 0 1 -1 " + ranges + "\n")) << ranges;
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
  delete_records(3);
  complete();
  EXPECT_EQ(kept(first_id), "0-1:0");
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
  EXPECT_EQ(mark(first_id).remote, (std::vector<OffsetRange>{{Offset{0}, Offset{2}}}));
  for (const std::int64_t begin : {1, 0, 0}) {
    const bool is_lacking = !mark(first_id).remote.empty();
    ASSERT_TRUE(disk.open(fetched_segment_path(path(first_id)), OpenMode::replace).get());
    const auto filled = log->retention().fill_kept_log(path(first_id), Offset{begin}, Offset{begin + 1}).run_inline();
    EXPECT_EQ(filled.has_value(), is_lacking);
  }
  EXPECT_EQ(kept(first_id), "0-3:012");
  EXPECT_TRUE(mark(first_id).is_whole && mark(first_id).remote.empty());
}

TEST_F(KeptLogs, AGapOfALogThatIsNotTieredRemovesWhatIsBeforeIt) {
  fill({0, 0, 0, 0, 0});
  delete_records(1);
  retain();
  config.kept_id = kZeroUuid;
  delete_records(2);
  retain();
  config.kept_id = first_id;
  delete_records(3);
  retain();
  EXPECT_EQ(kept(first_id), "0-3:2");
}

}  // namespace
}  // namespace muir::storage::testing
