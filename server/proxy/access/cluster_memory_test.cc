#include "server/proxy/access/cluster_memory.h"

#include <gtest/gtest.h>

#include "server/tenancy/tenant/tenant_settings.h"

namespace muir::server {
namespace {

struct Reservations : ::testing::Test {
  bool reserve(std::string_view name, std::int64_t partitions) {
    WantedTopic topic{name, partitions};
    reservations.reserve(name.substr(0, 3), limits, existing, {&topic, 1}, now);
    return topic.refusal.empty();
  }

  TopicReservations reservations;
  TenantLimits limits{.topics = 2, .partitions = 10};
  PartitionCounts existing;
  Instant now{};
};

TEST_F(Reservations, CountUntilTheyExpire) {
  EXPECT_TRUE(reserve("a__1", 1));
  EXPECT_TRUE(reserve("a__2", 1));
  EXPECT_FALSE(reserve("a__3", 1));
  EXPECT_TRUE(reserve("b__1", 10));
  now += TopicReservations::kLifetime;
  EXPECT_TRUE(reserve("a__3", 1));
}

TEST_F(Reservations, CountATopicOnceWhenItExists) {
  EXPECT_TRUE(reserve("a__1", 6));
  existing["a__1"] = 6;
  EXPECT_FALSE(reserve("a__2", 5));
  EXPECT_TRUE(reserve("a__2", 3));
  EXPECT_FALSE(reserve("a__1", 8));
  EXPECT_TRUE(reserve("a__1", 7));
}

TEST_F(Reservations, LastUntilEveryRequestHasFailedOrTheTopicIsDeleted) {
  EXPECT_TRUE(reserve("a__1", 10));
  EXPECT_TRUE(reserve("a__1", 10));
  reservations.release({"a__1", 10});
  EXPECT_FALSE(reserve("a__2", 1));
  reservations.release({"a__1", 10});
  EXPECT_TRUE(reserve("a__2", 10));
  reservations.remove("a__2");
  EXPECT_TRUE(reserve("a__3", 10));
}

TEST_F(Reservations, AreLimitedForEachTenant) {
  limits.partitions.reset();
  std::vector<WantedTopic> wanted;
  for (std::int64_t count = 1; wanted.size() <= TopicReservations::kPerTenantMax; ++count)
    wanted.push_back({"a__1", count});
  reservations.reserve("a__", limits, existing, wanted, now);
  EXPECT_EQ(wanted[wanted.size() - 2].refusal, "");
  EXPECT_NE(wanted.back().refusal, "");
  EXPECT_TRUE(reserve("b__1", 1));
}

TEST(ProducerOwners, AreLimitedInBytes) {
  ProducerOwners owners;
  owners.add(1, "a");
  EXPECT_TRUE(owners.contains(1, "a"));
  EXPECT_FALSE(owners.contains(1, "b"));
  owners.add(2, std::string(ProducerOwners::kBytesMax, 'x'));
  owners.add(3, "c");
  EXPECT_FALSE(owners.contains(1, "a"));
  EXPECT_TRUE(owners.contains(3, "c"));
}

TEST(ClusterMemory, ReplacesAFullTableOfTopicNames) {
  ClusterMemory memory(1);
  const auto names = memory.topic_names();
  EXPECT_EQ(memory.topic_names(), names);
  for (std::uint64_t i = 0; i <= ClusterMemory::kTopicNamesMax; ++i) names->emplace(Uuid::from_halves(i, i * 3), "t");
  EXPECT_TRUE(memory.topic_names()->empty());
}

}  // namespace
}  // namespace muir::server
