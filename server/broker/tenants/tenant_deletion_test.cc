#include "server/broker/tenants/tenant_deletion.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

// Broker 1 leads the only partition of the coordinator topic that the parameter names.
class TenantDeletion : public ::testing::TestWithParam<const char*> {
 protected:
  TenantDeletion() {
    add(setting_record("acme", "secret", "a secret of some length"));
    table.take_set();
    EXPECT_TRUE(cluster.topics.apply(wire::TopicRecord{.name = GetParam(), .topic_id = topic_id}, changes));
    lead_in_epoch(0);
  }

  void add(const TenantRecord& record) { table.apply(record.key, record.value); }
  void report(std::int64_t mark) { add(usage_record("acme", 1, {.swept = mark})); }
  bool is_waiting() const { return !progress().is_complete(); }
  DeletionProgress progress() const { return progress_of_deletion(*table.find("acme"), cluster); }

  void lead_in_epoch(std::int32_t epoch) {
    wire::PartitionRecord partition;
    partition.topic_id = topic_id;
    partition.partition_id = 0;
    partition.replicas = partition.isr = {1};
    partition.leader = 1;
    partition.leader_epoch = epoch;
    EXPECT_TRUE(cluster.topics.apply(partition, changes));
  }

  const Uuid topic_id = Uuid::from_halves(1, 1);
  TenantTable table;
  MetadataImage cluster;
  MetadataChanges changes;
};

TEST_P(TenantDeletion, WaitsForANewSweepAfterAnElection) {
  EXPECT_TRUE(is_waiting());
  report(sweep_mark(cluster));
  EXPECT_FALSE(is_waiting());

  lead_in_epoch(1);

  EXPECT_TRUE(is_waiting());
  report(sweep_mark(cluster));
  EXPECT_FALSE(is_waiting());
}

TEST_P(TenantDeletion, AcceptsTheSweepOfAnEarlierReleaseInAnyEpoch) {
  report(0);
  EXPECT_TRUE(is_waiting());
  report(1);
  lead_in_epoch(5);
  EXPECT_FALSE(is_waiting());
}

TEST_P(TenantDeletion, WaitsForTheFilesOfEveryRegisteredBroker) {
  table.set_brokers({.self = 1, .running = {1, 2}, .stopped = {3}});
  report(sweep_mark(cluster));
  add(usage_record("acme", 2, {.swept = 1, .directories_left = 4}));
  EXPECT_EQ(progress().waiting_for, "the files on broker 2");
  EXPECT_TRUE(progress().stopped_brokers.empty());
  add(usage_record("acme", 2, {.swept = 1, .offline_dirs = 1}));
  EXPECT_EQ(progress().stopped_brokers, (std::vector{2, 3}));
  add(usage_record("acme", 2, {.swept = 1}));
  table.set_brokers({.self = 1, .running = {1, 2}});
  EXPECT_FALSE(is_waiting());
}

// Brokers of different releases compare the mark: server/broker/tenants/tenants-topic.md.
TEST_P(TenantDeletion, UsesTheDocumentedMark) {
  EXPECT_EQ(sweep_mark(MetadataImage()), 2);
  EXPECT_EQ(sweep_mark(cluster), 3);
  lead_in_epoch(5);
  EXPECT_EQ(sweep_mark(cluster), 8);
}

INSTANTIATE_TEST_SUITE_P(Coordinators, TenantDeletion,
                         ::testing::Values("__consumer_offsets", "__transaction_state", "__share_group_state"));

}  // namespace
}  // namespace muir::server
