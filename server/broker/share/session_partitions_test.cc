#include "server/broker/share/session_partitions.h"

#include <gtest/gtest.h>

#include "server/replica/partitions/partitions_testing.h"

namespace muir::server {
namespace {

struct SessionPartitionsTest : ::testing::Test, testing::TestBroker {
  PartitionKey key(int index) const { return {topic_id, PartitionId{index}}; }

  bool update(const std::vector<int>& added, const std::vector<int>& forgotten = {}, std::size_t size_max = 1000) {
    std::vector<SessionPartition> partitions;
    std::vector<PartitionKey> keys;
    partitions.reserve(added.size());
    keys.reserve(forgotten.size());
    for (const int index : added) partitions.push_back({key(index), true, true});
    for (const int index : forgotten) keys.push_back(key(index));
    return session.update(partitions, keys, size_max);
  }

  std::vector<int> due() {
    std::vector<int> indexes;
    for (const SessionPartition& partition : session.due(a, nullptr)) indexes.push_back(partition.key.partition.value);
    return indexes;
  }

  SessionPartitions session{replicas};
  TaskGroup tasks;
};

TEST_F(SessionPartitionsTest, KeepsTheOrderInWhichPartitionsWereAdded) {
  EXPECT_TRUE(update({4, 1, 4, 2}));
  EXPECT_TRUE(update({4, 0, 3}, {1, 3, 9}));
  EXPECT_EQ(due(), (std::vector{4, 2, 0}));
  EXPECT_FALSE(update({5, 6}, {4, 4}, 3));
  EXPECT_TRUE(update({5}, {4}, 3));
  EXPECT_EQ(session.clear(), (std::vector{key(2), key(0), key(5)}));
  EXPECT_EQ(session.size(), 0U);
}

TEST_F(SessionPartitionsTest, EachTurnBeginsWithTheNextPartitionAndItsShard) {
  update({0, 1, 2, 3});
  update({}, {2});
  for (const int index : {0, 1, 3, 0}) {
    const auto turn = session.begin_turn({});
    EXPECT_TRUE(session.set_idle(key(index), turn));
    EXPECT_EQ(turn.first_position, static_cast<std::uint64_t>(index));
    EXPECT_EQ(turn.shards, (std::vector{replicas.shard_index(key(index)), replicas.shard_index(key(index + 1))}));
  }
}

TEST_F(SessionPartitionsTest, APartitionIsDueAgainAfterAWakeUpOrAnError) {
  update({0, 1, 2});
  const auto turn = session.begin_turn({});
  for (const int index : {0, 1, 2}) session.set_idle(key(index), turn);
  update({0});
  session.responded(key(0), false);
  session.responded(key(1), true);
  session.wake(key(2), tasks);
  session.wake(key(3), tasks);
  EXPECT_EQ(due(), (std::vector{1, 2}));
}

TEST_F(SessionPartitionsTest, AllPartitionsAreDueForAClientWithOtherPermissions) {
  update({0});
  const std::vector<ShareAccess> others{
      {.principal = "User:b"}, {.host = "b"}, {.acls_version = 1}, {.is_audited = true}};
  for (const ShareAccess& other : others) {
    const auto turn = session.begin_turn({});
    EXPECT_TRUE(session.set_idle(key(0), turn));
    session.begin_turn({});
    EXPECT_TRUE(due().empty());
    session.begin_turn(other);
    EXPECT_FALSE(session.set_idle(key(0), turn));
    EXPECT_EQ(due(), std::vector{0});
  }
}

TEST_F(SessionPartitionsTest, AnEarlierFetchDoesNotMakeANewPartitionIdle) {
  update({0});
  const auto turn = session.begin_turn({});
  update({}, {0});
  EXPECT_FALSE(session.set_idle(key(0), turn));
  update({0});
  EXPECT_FALSE(session.set_idle(key(0), turn));
}

TEST_F(SessionPartitionsTest, CountsTheMemoryOfThePartitionsThatItHas) {
  const std::size_t empty = session.memory_bytes();
  update({0, 1, 2});
  EXPECT_GT(session.memory_bytes(), empty + 3 * (sizeof(PartitionKey) + sizeof(SessionPartition)));
  update({}, {0, 1, 2});
  EXPECT_EQ(session.memory_bytes(), empty);
}

}  // namespace
}  // namespace muir::server
