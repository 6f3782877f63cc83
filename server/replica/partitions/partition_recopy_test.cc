#include <gtest/gtest.h>

#include "server/replica/partitions/partitions_testing.h"

namespace muir::server {
namespace {

const NodeId kSelf{1}, kSecond{2}, kThird{3};

// A leader with three records, whose first batch is damaged.  min.insync.replicas is 2.
struct PartitionRecopy : ::testing::Test, testing::TestBroker {
  const std::vector<NodeId> all{kSelf, kSecond, kThird};
  const std::shared_ptr<Partition> partition = open(0, {}, 2);
  std::int32_t epoch = 0;

  PartitionRecopy() {
    lead(partition, all, all);
    append(partition, 3, false);
    disk.flip_bit("/data/t-0/00000000000000000000.log", 8, 7);
  }

  void follow_with(std::vector<NodeId> isr) {
    ++epoch;
    EXPECT_TRUE(run(home(partition),
                    partition->roles().become_follower({kSecond, Epoch{1}, epoch, all, std::move(isr), {}, {}})));
  }
  Task<bool> ask() {
    partition->recopier().copy_again_from(Offset{0});
    co_return true;
  }
  Task<bool> report_damage(Offset offset) {
    partition->failures().hand_over_to_eligible_leader(offset);
    co_return true;
  }
  bool truncate() { return run(home(partition), partition->recopier().truncate_for_recopy()).has_value(); }
};

TEST_F(PartitionRecopy, TruncatesOnlyAfterItHasLeftTheIsr) {
  run(home(partition), ask());
  EXPECT_EQ(withdrawals, 1);
  follow_with(all);
  EXPECT_EQ(partition->recopier().check_recopy(), Recopy::leaving_isr);
  EXPECT_FALSE(truncate());
  follow_with({kSecond, kThird});
  EXPECT_TRUE(truncate());
  EXPECT_EQ(partition->log().log_end_offset(), Offset{0});
  EXPECT_EQ(partition->recopier().check_recopy(), Recopy::none);
}

TEST_F(PartitionRecopy, AFollowerOutsideTheIsrWaitsForANewPartitionEpoch) {
  follow_with({kSecond, kThird});
  run(home(partition), ask());
  EXPECT_EQ(partition->recopier().check_recopy(), Recopy::leaving_isr);
  follow_with({kSecond, kThird});
  EXPECT_EQ(partition->recopier().check_recopy(), Recopy::may_truncate);
}

TEST_F(PartitionRecopy, ATruncationThatMeetsTheDamageEndsTheLogBeforeIt) {
  follow_with(all);
  EXPECT_TRUE(run(home(partition), partition->follower().truncate_to(Offset{2}, Epoch{1})));
  EXPECT_EQ(partition->log().log_end_offset(), Offset{0});
}

TEST_F(PartitionRecopy, KeepsItsRecordsWhileItIsEligibleAsALeader) {
  run(home(partition), ask());
  follow_with({kSecond});
  EXPECT_EQ(partition->recopier().check_recopy(), Recopy::none);
  follow_with({kSecond, kThird});
  EXPECT_FALSE(truncate());
  EXPECT_EQ(partition->log().log_end_offset(), Offset{3});
}

TEST_F(PartitionRecopy, ALeaderOfASmallIsrOnlyHandsOver) {
  lead(partition, all, {kSelf, kSecond}, ++epoch);
  run(home(partition), ask());
  EXPECT_EQ(withdrawals, 1);
  follow_with({kSecond, kThird});
  EXPECT_EQ(partition->recopier().check_recopy(), Recopy::none);
}

TEST_F(PartitionRecopy, TheLastInSyncReplicaHandsOverAndKeepsItsUncommittedRecords) {
  lead(partition, all, {kSelf}, ++epoch);
  has_eligible_leader = true;
  run(home(partition), report_damage(Offset{0}));
  EXPECT_EQ(withdrawals, 1);
  EXPECT_FALSE(truncate());
  EXPECT_EQ(partition->log().log_end_offset(), Offset{3});
}

TEST_F(PartitionRecopy, TheLastInSyncReplicaStaysWithoutAnEligibleLeader) {
  lead(partition, all, {kSelf}, ++epoch);
  run(home(partition), ask());  // The ISR has shrunk while another replica showed that it has the records.
  run(home(partition), report_damage(Offset{0}));
  EXPECT_EQ(withdrawals, 0);
}

TEST_F(PartitionRecopy, TheLastInSyncReplicaStaysIfTheDamagedRecordsAreCommitted) {
  lead(partition, {kSelf}, {kSelf}, ++epoch);
  lead(partition, all, {kSelf}, ++epoch);
  ASSERT_EQ(partition->log().high_watermark(), Offset{3});
  has_eligible_leader = true;
  run(home(partition), report_damage(Offset{0}));
  EXPECT_EQ(withdrawals, 0);
}

TEST_F(PartitionRecopy, FetchesAgainIfTheControllerDoesNotRemoveIt) {
  follow_with(all);
  run(home(partition), ask());
  pass(std::chrono::minutes{1});
  EXPECT_EQ(partition->recopier().check_recopy(), Recopy::none);
}

}  // namespace
}  // namespace muir::server
