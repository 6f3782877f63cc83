#include "server/broker/deletions/removed_records.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

// A log that has seen the removal of `removed`, and has `held` of it.
KeptLog kept_on(std::int32_t broker, KeptRange removed, std::vector<KeptRange> held) {
  const KeptRange last = held.empty() ? KeptRange{removed.end, removed.end} : held.back();
  return {.broker = broker, .start = last.begin, .end = last.end, .removed = removed, .held = std::move(held)};
}

KeptLog late_on(std::int32_t broker, KeptRange held) {
  KeptLog log = kept_on(broker, held, {held});
  log.knows_start = false;
  return log;
}

TEST(RemovedRecords, EqualLogsReturnTogetherWithoutAJoin) {
  const RecordsChoice choice =
      choose_records({kept_on(1, {0, 9}, {{0, 9}}), late_on(2, {5, 9}), kept_on(3, {0, 9}, {{0, 9}})}, 3, false);
  EXPECT_TRUE(choice.is_complete && !choice.join);
  ASSERT_EQ(choice.logs.size(), 2U);
  EXPECT_EQ(choice.logs.back().broker, 3);
}

TEST(RemovedRecords, ReplicasThatWereAwayInTurnAreJoined) {
  const RecordsChoice choice = choose_records({kept_on(1, {0, 9}, {{0, 3}, {6, 9}}), late_on(2, {3, 9})}, 2, true);
  EXPECT_FALSE(choice.is_complete);
  EXPECT_TRUE(choice.is_complete_after_join);
  ASSERT_TRUE(choice.join);
  EXPECT_EQ(choice.join->target.broker, 2);
  EXPECT_EQ(choice.join->start, 0);
}

TEST(RemovedRecords, AGapThatNoLogHasIsALoss) {
  const RecordsChoice choice = choose_records({kept_on(1, {0, 2}, {{0, 2}}), late_on(2, {3, 9})}, 2, true);
  EXPECT_FALSE(choice.is_complete_after_join || choice.join);
  EXPECT_EQ(choice.logs.front().broker, 2);
}

TEST(RemovedRecords, WhatTheFormerRetentionHasRemovedIsNoLoss) {
  EXPECT_TRUE(choose_records({kept_on(1, {0, 2}, {{0, 2}}), kept_on(2, {3, 9}, {{3, 9}})}, 2, true).is_complete);
  EXPECT_TRUE(choose_records({kept_on(1, {9, 9}, {})}, 1, true).is_complete);
}

TEST(RemovedRecords, ALogThatHasComeOrLeftIsCompleteOnlyIfAllBrokersRespond) {
  KeptLog left = kept_on(1, {0, 9}, {{0, 9}});
  left.knows_end = false;
  for (const KeptLog& log : {left, late_on(1, {3, 9})})
    for (const bool all_respond : {false, true})
      EXPECT_EQ(choose_records({log}, 2, all_respond).is_complete, all_respond);
}

TEST(RemovedRecords, RemovalsThatNoLogHasKeptAreALoss) {
  EXPECT_FALSE(choose_records({kept_on(1, {0, 9}, {{0, 5}})}, 1, true).is_complete_after_join);
  EXPECT_FALSE(choose_records({kept_on(1, {0, 9}, {})}, 1, true).is_complete_after_join);
}

TEST(RemovedRecords, AnEarlierReleaseReportsOnlyItsRange) {
  for (const bool is_whole : {false, true})
    EXPECT_EQ(choose_records({{.start = 3, .end = 9, .is_whole = is_whole}}, 1, true).is_complete, is_whole);
}

}  // namespace
}  // namespace muir::server
