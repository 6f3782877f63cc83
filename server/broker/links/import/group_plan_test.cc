#include "server/broker/links/import/group_plan.h"

#include <gtest/gtest.h>

#include "server/coordinator/group/group_record.h"
#include "server/coordinator/share_group/share_group_record.h"

namespace muir::server {
namespace {

class GroupPlanning : public ::testing::Test {
 protected:
  PlannedGroup decide(bool is_failover) const {
    return plan_group(source, copies, TransactionPlan(copies, {.is_failover = is_failover}));
  }

  const Uuid topic = Uuid::from_halves(1, 1);
  const CopySurvey survey{{.topic_id = topic, .leader_epoch = 5, .end = 10}, {.topic_id = topic, .partition = 1}};
  const CopyIndex copies{survey, {{topic, "orders"}}};
  PlannedGroup source{.entry = {.id = "g"}};
};

TEST_F(GroupPlanning, KeepsOnlyOffsetsOfCopiesAndCutsThemInAFailover) {
  source.entry.records = {offset_commit_record("g", "orders", 0, {.offset = 12, .leader_epoch = 4}),
                          offset_commit_record("g", "orders", 1, {.topic_id = Uuid::from_halves(2, 2)}),
                          offset_commit_record("g", "local", 0, {}), offset_commit_record("other", "orders", 1, {})};
  EXPECT_EQ(decide(false).entry.records,
            std::vector{offset_commit_record("g", "orders", 0, {.offset = 12, .leader_epoch = 4, .topic_id = topic})});
  EXPECT_EQ(decide(true).entry.records,
            std::vector{offset_commit_record("g", "orders", 0, {.offset = 10, .topic_id = topic})});
  EXPECT_EQ(decide(true).cuts.at(0).range.end, 12);
}

TEST_F(GroupPlanning, MakesAShareGroupAgreeWithItsStates) {
  Effects before;
  ShareGroupWriter("g", before).group_metadata(3, 0);
  Effects after = before;
  ShareGroupWriter("g", before).member_metadata("member", {});
  ShareGroupWriter("g", before).state_partitions({{topic, {"orders", {0}, {1}}}});
  ShareGroupWriter("g", after).state_partitions({{topic, {"orders", {}, {0}}}});
  source.entry.records = before.records;
  source.shares[{"g", topic, 0}].state = {8, 70'000, 4, 9, {{6, 12, 2, 1}, {14, 15, 2, 1}}};
  source.shares[{"g", topic, 2}] = {};
  const PlannedGroup planned = decide(true);
  EXPECT_EQ(planned.entry.records, after.records);
  ASSERT_EQ(planned.shares.size(), 1U);
  EXPECT_EQ(planned.shares.begin()->second.state, (ShareState{3, 0, 4, -1, {{6, 9, 2, 1}}}));
  EXPECT_EQ(planned.cuts.at(0).range.end, 16);
}

}  // namespace
}  // namespace muir::server
