#include "storage/tiering/log_history.h"

#include "storage/tiering/segments_testing.h"

namespace muir::storage::testing {
namespace {

TEST(LogHistory, ReadsADivergedSegmentOnlyUpToTheDivergenceAndDoesNotRelyOnIt) {
  RemoteSegments segments;
  add_segment(segments, segment_of(0, 10));
  add_segment(segments, segment_of(10, 20));
  const LogHistory history = history_of(0, 0, 30, {{0, 0}, {1, 15}});
  EXPECT_EQ(piece_at(segments, history, Offset{14})->end, Offset{15});
  EXPECT_FALSE(piece_at(segments, history, Offset{15}));
  EXPECT_EQ(uploaded_end_of(segments, history), Offset{10});
  const Uuid own = add_segment(segments, segment_of(10, 25, {{0, 10}, {1, 15}}));
  EXPECT_EQ(piece_at(segments, history, Offset{14})->segment->id, own);
  EXPECT_EQ(uploaded_end_of(segments, history), Offset{25});
}

TEST(LogHistory, IsUploadedOnlyUpToTheFirstGapAndWithinTheLog) {
  RemoteSegments segments;
  EXPECT_EQ(uploaded_end_of(segments, history_of(0, 0, 40, {{0, 0}})), Offset{0});
  add_segment(segments, segment_of(0, 10));
  add_segment(segments, segment_of(10, 20), RemoteState::copy_started);
  add_segment(segments, segment_of(20, 30));
  EXPECT_EQ(uploaded_end_of(segments, history_of(0, 0, 40, {{0, 0}})), Offset{10});
  EXPECT_EQ(uploaded_end_of(segments, history_of(0, 0, 9, {{0, 0}})), Offset{0});
}

TEST(LogHistory, HasASegmentWhoseFirstRecordsWereDeletedBeforeItsUpload) {
  RemoteSegments segments;
  RemoteSegment segment = segment_of(0, 10);
  segment.epochs = history_of(6, 6, 20, {{2, 6}, {3, 8}, {4, 10}}).epochs_between(Offset{0}, Offset{10});
  EXPECT_EQ(segment.epochs, epochs_of({{2, 6}, {3, 8}}));
  const Uuid id = add_segment(segments, segment);
  EXPECT_TRUE(history_of(0, 0, 20, {{1, 0}, {2, 4}, {3, 8}}).has(*segments.find(id)));
}

TEST(LogHistory, GetsLostEpochsBackFromTheNewestHistory) {
  RemoteSegments segments;
  add_segment(segments, segment_of(0, 10, {{0, 0}, {1, 5}}));
  add_segment(segments, segment_of(10, 20, {{1, 10}}));
  add_segment(segments, segment_of(10, 20, {{1, 10}, {3, 12}}));
  LogHistory history = history_of(0, 20, 30, {{3, 20}, {4, 25}});
  EXPECT_TRUE(complete_epochs(segments, history));
  EXPECT_EQ(history.epochs, epochs_of({{0, 0}, {1, 5}, {3, 12}, {4, 25}}));
  EXPECT_FALSE(complete_epochs(segments, history));
}

TEST(LogHistory, GetsEpochsBackBelowADeletionThatACrashHasUndone) {
  RemoteSegments segments;
  add_segment(segments, segment_of(0, 10, {{0, 0}, {2, 8}}));
  add_segment(segments, segment_of(10, 20, {{2, 13}}));
  LogHistory history = history_of(0, 20, 30, {{2, 20}});
  EXPECT_TRUE(complete_epochs(segments, history));
  EXPECT_EQ(history.epochs, epochs_of({{0, 0}, {2, 8}}));
  for (const std::int64_t offset : {0, 9, 10, 13}) EXPECT_TRUE(piece_at(segments, history, Offset{offset})) << offset;
}

TEST(LogHistory, LetsNoEpochBeginEarlierThanIsKnown) {
  RemoteSegments segments;
  add_segment(segments, segment_of(0, 10, {{0, 0}, {1, 8}}));
  add_segment(segments, segment_of(10, 20, {{2, 13}}));
  LogHistory history = history_of(0, 20, 30, {{2, 20}});
  EXPECT_TRUE(complete_epochs(segments, history));
  EXPECT_EQ(history.epochs, epochs_of({{0, 0}, {1, 8}, {2, 13}}));
  for (const std::int64_t offset : {0, 9, 10, 13}) EXPECT_TRUE(piece_at(segments, history, Offset{offset})) << offset;
}

TEST(LogHistory, SearchesALongSegmentBeforeAShortOneInsideIt) {
  RemoteSegments segments;
  const Uuid outer = add_segment(segments, segment_of(0, 30));
  add_segment(segments, segment_of(10, 20));
  const LogHistory history = history_of(0, 30, 40, {{0, 0}});
  EXPECT_EQ(piece_by_time(segments, history, Offset{0}, 5)->segment->id, outer);
  EXPECT_EQ(next_piece_with_aborts(segments, history, Offset{0})->segment->id, outer);
  EXPECT_FALSE(piece_by_time(segments, history, Offset{0}, 30));
}

}  // namespace
}  // namespace muir::storage::testing
