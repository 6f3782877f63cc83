#include "server/kraft/quorum/snapshot_writer.h"

#include <gtest/gtest.h>

#include "server/kraft/quorum/quorum_testing.h"

namespace muir::server {
namespace {

TEST(SnapshotWriter, WaitsBrieflyAndLogsNoErrorIfTheImageIsThatOfTheLatestSnapshot) {
  QuorumWorld node(0, 1);
  node.format();
  ASSERT_TRUE(node.start());
  const storage::OffsetAndEpoch end{Offset{3}, Epoch{1}};
  ASSERT_TRUE(node.quorum().snapshots().write(end, 0, {}).run_inline());
  ASSERT_TRUE(node.append());
  node.settle();
  SnapshotWriter writer(node.quorum(), node.clock());
  ASSERT_TRUE(writer.is_due());
  ::testing::internal::CaptureStdout();

  writer.write(MetadataImage(), end, 0).run_inline();

  EXPECT_EQ(::testing::internal::GetCapturedStdout(), "");
  EXPECT_FALSE(writer.is_due());
  node.clock().advance(std::chrono::seconds{1});
  EXPECT_TRUE(writer.is_due());
}

}  // namespace
}  // namespace muir::server
