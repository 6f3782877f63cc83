#include "storage/tiering/remote_expiry.h"

#include "storage/tiering/segments_testing.h"

namespace muir::storage::testing {
namespace {

struct RemoteExpiry : ::testing::Test {
  ExpiryPlan plan() {
    rules.uploaded_end = uploaded_end_of(segments, history);
    return plan_expiry(segments, history, rules);
  }

  RemoteSegments segments;
  Uuid first = add_segment(segments, segment_of(10, 20));
  Uuid second = add_segment(segments, segment_of(20, 30));
  LogHistory history = history_of(10, 30, 40, {{0, 10}, {2, 30}});
  ExpiryRules rules{.only_local_bytes = 100, .leader_epoch = Epoch{2}, .now_ms = 1000, .settled_ms = -1};
};

TEST_F(RemoteExpiry, CountsFinishedRecordsOfItsOwnHistoryOnce) {
  add_segment(segments, segment_of(15, 25));
  add_segment(segments, segment_of(30, 35, {{1, 30}}));
  add_segment(segments, segment_of(30, 35, {{2, 30}}), RemoteState::copy_started);
  rules.retention_bytes = 201;
  EXPECT_TRUE(plan().deleted.empty());
  rules.retention_bytes = 200;
  EXPECT_EQ(plan().deleted, std::vector{first});
  EXPECT_EQ(plan().log_start, Offset{20});
}

TEST_F(RemoteExpiry, RaisesTheLogStartButLeavesSegmentsThatAreKept) {
  rules.retention_ms = 0;
  rules.kept_start = Offset{20};
  EXPECT_EQ(plan().deleted, std::vector{first});
  EXPECT_EQ(plan().log_start, Offset{30});
}

TEST_F(RemoteExpiry, GoesByTheLargestTimestamp) {
  rules.retention_ms = std::numeric_limits<std::int64_t>::max();
  EXPECT_TRUE(plan().deleted.empty());
  rules.retention_ms = 1000 - 28;
  EXPECT_EQ(plan().deleted, std::vector{first});
}

TEST_F(RemoteExpiry, DerivesTheLogStartAndNeverLowersIt) {
  history.log_start = Offset{0};
  EXPECT_EQ(plan().log_start, Offset{10});
  history.log_start = Offset{25};
  EXPECT_EQ(plan().log_start, Offset{25});
  EXPECT_EQ(plan().deleted, std::vector{first});
}

TEST_F(RemoteExpiry, TakesAGapForADeletionOnlyIfTheEpochsAgree) {
  history = history_of(10, 35, 40, {{0, 10}});
  EXPECT_EQ(plan().log_start, Offset{10});
  history = history_of(10, 35, 40, {{0, 35}});
  EXPECT_EQ(plan().log_start, Offset{35});
}

TEST_F(RemoteExpiry, SkipsOffsetsBeforeTheFirstSegmentOnlyIfTheEpochsHaveNone) {
  history = history_of(0, 30, 40, {{0, 0}});
  EXPECT_EQ(plan().log_start, Offset{0});
  history = history_of(0, 30, 40, {{0, 13}});
  EXPECT_EQ(plan().log_start, Offset{10});
}

TEST_F(RemoteExpiry, KeepsAnotherHistoryUntilItIsPastRetention) {
  history = history_of(0, 0, 0, {{2, 0}});
  EXPECT_TRUE(plan().deleted.empty());
  rules.retention_ms = 1;
  EXPECT_EQ(plan().deleted, (std::vector{first, second}));
  EXPECT_EQ(plan().log_start, Offset{0});
}

TEST_F(RemoteExpiry, DeletesAnAbandonedUploadOnlyWhenItIsCoveredAndOld) {
  const Uuid covered = add_segment(segments, segment_of(20, 30), RemoteState::copy_started);
  add_segment(segments, segment_of(30, 35, {{2, 30}}), RemoteState::copy_started);
  EXPECT_TRUE(plan().deleted.empty());
  rules.settled_ms = 0;
  EXPECT_EQ(plan().deleted, std::vector{covered});
  rules.running_upload = covered;
  EXPECT_TRUE(plan().deleted.empty());
}

}  // namespace
}  // namespace muir::storage::testing
