#include "server/replica/partitions/isr_messages.h"

#include <gtest/gtest.h>

#include "server/replica/partitions/partitions_testing.h"

namespace muir::server {
namespace {

struct IsrMessages : ::testing::Test, testing::TestBroker {
  static Task<bool> tell(const IsrDecisions& decisions, Partition& partition, std::uint64_t proposal_id) {
    decisions.tell(partition, proposal_id);
    co_return true;
  }

  // Returns a leader that has proposed to add broker 2 to its ISR.
  std::shared_ptr<Partition> open_proposing(int index) {
    auto partition = open(index);
    lead(partition, {NodeId{1}, NodeId{2}});
    EXPECT_TRUE(read(partition, 0, {FetchIsolation::log_end, true, NodeId{2}, 102}));
    return partition;
  }
};

TEST_F(IsrMessages, ARequestNamesEachTopicOnce) {
  wire::AlterPartitionRequest request;
  IsrRequestBuilder builder(request);

  for (int index = 0; index < 6; ++index) builder.add({Uuid::from_halves(1, index % 2), PartitionId{index}}, {});

  ASSERT_EQ(request.topics.size(), 2U);
  EXPECT_EQ(request.topics[1].topic_id, Uuid::from_halves(1, 1));
  ASSERT_EQ(request.topics[1].partitions.size(), 3U);
  EXPECT_EQ(request.topics[1].partitions[2].partition_index, 5);
}

TEST_F(IsrMessages, EachLeaderGetsItsOwnDecisionAndOneWithoutProposesAgain) {
  const auto accepted = open_proposing(0), omitted = open_proposing(1);
  ASSERT_EQ(proposals.size(), 2U);
  wire::AlterPartitionResponse response;
  response.topics.resize(2);
  response.topics[0].topic_id = Uuid::from_halves(1, 1);
  response.topics[1].topic_id = topic_id;
  for (auto& topic : response.topics) {
    auto& decided = topic.partitions.emplace_back();
    decided.partition_index = topic.topic_id == topic_id ? 0 : 1;
    decided.leader_epoch = 0;
    decided.partition_epoch = 1;
    decided.isr = {1, 2};
  }
  const IsrDecisions decisions(&response);

  run(home(accepted), tell(decisions, *accepted, proposals[0].id));
  run(home(omitted), tell(decisions, *omitted, proposals[1].id));

  EXPECT_EQ(accepted->state().isr().committed().size(), 2U);
  EXPECT_EQ(omitted->state().isr().committed().size(), 1U);
  EXPECT_EQ(proposals.size(), 3U);
}

}  // namespace
}  // namespace muir::server
