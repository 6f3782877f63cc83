#include "server/replica/partitions/replication_quota.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

using std::chrono::milliseconds;

TEST(ReplicationQuota, IsNeverExceededWithoutALimit) {
  ReplicationQuota quota;
  const Instant now{std::chrono::hours{1}};
  quota.record(std::uint64_t{1} << 40, now);
  EXPECT_FALSE(quota.is_exceeded(now));
}

TEST(ReplicationQuota, LimitsTheAverageOfTheLastSeconds) {
  ReplicationQuota quota;
  quota.set_bytes_per_second(1000);
  const Instant start{std::chrono::hours{1}};
  EXPECT_FALSE(quota.is_exceeded(start));
  quota.record(1000, start);
  EXPECT_FALSE(quota.is_exceeded(start));
  quota.record(4000, start);
  EXPECT_TRUE(quota.is_exceeded(start + milliseconds{4900}));
  EXPECT_FALSE(quota.is_exceeded(start + milliseconds{5000}));
  quota.record(6001, start + milliseconds{10'000});
  EXPECT_TRUE(quota.is_exceeded(start + milliseconds{10'999}));
  EXPECT_FALSE(quota.is_exceeded(start + milliseconds{30'000}));
}

TEST(ReplicationQuota, ReadsListsOfReplicas) {
  const std::vector<std::string> list{"0:1", " 3:2"};
  EXPECT_TRUE(names_replica(list, PartitionId{0}, NodeId{1}));
  EXPECT_TRUE(names_replica(list, PartitionId{3}, NodeId{2}));
  EXPECT_FALSE(names_replica(list, PartitionId{0}, NodeId{2}));
  EXPECT_TRUE(names_replica({"*"}, PartitionId{7}, NodeId{9}));
  EXPECT_FALSE(names_replica({}, PartitionId{0}, NodeId{1}));
}

TEST(ReplicationQuota, ComparesTheNumbersOfAReplicaByValue) {
  EXPECT_TRUE(names_replica({"", "05:002"}, PartitionId{5}, NodeId{2}));
  EXPECT_FALSE(names_replica({"50:2", "5:20"}, PartitionId{5}, NodeId{2}));
  EXPECT_FALSE(names_replica({"4294967296:2"}, PartitionId{0}, NodeId{2}));
}

}  // namespace
}  // namespace muir::server
