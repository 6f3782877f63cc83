#include "server/metadata/image/changed_partitions.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

void set_partition_epoch(TopicImage& topic, std::int32_t index, std::int32_t epoch) {
  PartitionRegistration partition;
  partition.partition_epoch = epoch;
  topic.partitions.set(PartitionId{index}, Cow<PartitionRegistration>(partition));
}

TEST(ChangedPartitions, AreThoseThatAreNewOrDiffer) {
  TopicImage before;
  for (std::int32_t index = 0; index < 10'000; ++index) set_partition_epoch(before, index, 0);
  TopicImage after = before;
  set_partition_epoch(after, 17, 0);  // An equal value, as after a snapshot.
  set_partition_epoch(after, 5'000, 1);
  set_partition_epoch(after, 10'000, 0);

  const auto changed = changed_partitions(&before, after);

  ASSERT_EQ(changed.size(), 2U);
  EXPECT_EQ(changed[0].index, PartitionId{5'000});
  EXPECT_EQ(changed[0].before->partition_epoch, 0);
  EXPECT_EQ(changed[0].after->partition_epoch, 1);
  EXPECT_EQ(changed[1].index, PartitionId{10'000});
  EXPECT_EQ(changed[1].before, nullptr);
  EXPECT_EQ(changed_partitions(nullptr, after).size(), 10'001U);
}

}  // namespace
}  // namespace muir::server
