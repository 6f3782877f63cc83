#include "server/broker/links/import/transaction_plan.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

class TransactionPlanning : public ::testing::Test {
 protected:
  // Adds the next partition of `orders`, with producer 7.
  void copy(std::int32_t epoch, std::int64_t open_from, std::int32_t coordinator_epoch = -1) {
    survey.push_back({.topic_id = topic, .partition = static_cast<std::int32_t>(survey.size()), .end = 10});
    survey.back().producers.push_back(
        {.id = 7, .epoch = epoch, .coordinator_epoch = coordinator_epoch, .open_from = open_from});
  }

  const PlannedTransaction& decide(const std::string& id = "payments", bool is_incomplete = false) {
    plan.emplace(copies.emplace(survey, std::map<Uuid, std::string>{{topic, "orders"}}), rules);
    plan->add(id, source, is_incomplete);
    plan->add_unknown_producers();
    return plan->by_producer().begin()->second;
  }

  TransactionFate offsets_in(std::int16_t epoch) const { return plan->fate_of_offsets({ProducerId{7}, epoch}); }

  const Uuid topic = Uuid::from_halves(1, 1);
  CopySurvey survey;
  ImportRules rules{.has_groups = false, .offsets_partitions = 2, .coordinator_epoch_max = 100};
  TransactionMetadata source{.producer = {ProducerId{7}, 3},
                             .state = TransactionState::ongoing,
                             .partitions = {{"orders", 0}, {"deleted", 0}, {"__consumer_offsets", 41}}};
  std::optional<CopyIndex> copies;
  std::optional<TransactionPlan> plan;
};

TEST_F(TransactionPlanning, SwitchKeepsAnOpenTransactionWithAllOffsetsPartitions) {
  copy(3, 5, 12);
  const PlannedTransaction& planned = decide();
  EXPECT_EQ(planned.metadata.partitions,
            (PartitionSet{{"orders", 0}, {"__consumer_offsets", 0}, {"__consumer_offsets", 1}}));
  EXPECT_EQ(planned.coordinator_epoch, 12);
  EXPECT_TRUE(planned.markers.empty() && plan->report().empty());
  EXPECT_EQ(offsets_in(3), TransactionFate::open);
  EXPECT_EQ(offsets_in(2), TransactionFate::aborted);
}

TEST_F(TransactionPlanning, SwitchFinishesAPreparedCommitAndAbortsAHangingTransaction) {
  source.state = TransactionState::prepare_commit;
  copy(3, 5);
  copy(1, 2);
  const PlannedTransaction& planned = decide();
  EXPECT_EQ(planned.markers.at(0).marker, (ImportMarker{7, 3, true, 10}));
  EXPECT_EQ(planned.markers.at(1).marker, (ImportMarker{7, 3, false, 10}));
  EXPECT_TRUE(planned.metadata.partitions.empty() && !planned.interrupted_epoch);
  EXPECT_EQ(offsets_in(3), TransactionFate::committed);
  EXPECT_FALSE(plan->report().at(0).may_be_partial);
}

TEST_F(TransactionPlanning, SwitchInterruptsATransactionThatCannotCommitWholly) {
  copy(3, 5);
  EXPECT_EQ(decide("payments", true).interrupted_epoch, 3);
  EXPECT_EQ(offsets_in(3), TransactionFate::aborted);
  copy(3, -1, 101);
  EXPECT_EQ(decide().markers.at(0).marker, (ImportMarker{7, 4, false, 10}));
}

TEST_F(TransactionPlanning, FailoverCommitsOnlyTheEpochThatTheTableDecides) {
  rules.is_failover = true;
  source.state = TransactionState::complete_commit;
  source.client_version = TransactionVersion::v2;
  for (const std::int32_t epoch : {1, 2, 3, 9}) copy(epoch, 5);
  const PlannedTransaction& planned = decide();
  ASSERT_EQ(planned.markers.size(), 4U);
  for (const auto& [open, marker] : planned.markers) EXPECT_EQ(marker.is_commit, open.producer->epoch == 2);
  EXPECT_EQ(planned.interrupted_epoch, 9);
  EXPECT_EQ(offsets_in(2), TransactionFate::committed);
  EXPECT_EQ(offsets_in(3), TransactionFate::aborted);
  EXPECT_TRUE(plan->report().at(0).is_committed && plan->report().at(0).may_be_partial);
  EXPECT_EQ(plan->report().at(1).partitions.size(), 3U);
}

TEST_F(TransactionPlanning, FailoverAbortsWhatOlderVersionsCannotProve) {
  rules.is_failover = true;
  source.state = TransactionState::prepare_commit;
  copy(3, 5);
  EXPECT_FALSE(decide().markers.at(0).marker.is_commit);
  EXPECT_FALSE(plan->report().at(0).may_be_partial);
  copy(3, -1, 0);
  decide();
  EXPECT_TRUE(plan->report().at(0).may_be_partial);
}

TEST_F(TransactionPlanning, FindsTheLastTransactionOfAnExhaustedId) {
  rules.is_failover = true;
  source = {.producer = {ProducerId{8}, 0},
            .previous_producer_id = ProducerId{7},
            .state = TransactionState::complete_commit,
            .client_version = TransactionVersion::v2};
  copy(32766, 5);
  EXPECT_EQ(decide().markers.at(0).marker, (ImportMarker{7, 32767, true, 10}));
  EXPECT_EQ(offsets_in(32766), TransactionFate::committed);
}

TEST_F(TransactionPlanning, AbortsTheTransactionOfAnUnknownProducer) {
  copy(32767, 5);
  EXPECT_EQ(decide("").markers.at(0).marker, (ImportMarker{7, 32767, false, 10}));
  EXPECT_EQ(plan->report().at(0).producer_id, 7);
}

}  // namespace
}  // namespace muir::server
