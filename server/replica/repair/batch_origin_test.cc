#include "server/replica/repair/batch_origin.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

TEST(BatchOrigin, IsCertainOnlyIfTheBatchIsCommittedOrHasTheEpochAfterTheGap) {
  storage::LeaderEpochs epochs;
  epochs.assign(Epoch{1}, Offset{0});
  epochs.assign(Epoch{3}, Offset{60});
  OriginEvidence evidence{epochs, Offset{60}, Offset{50}, true};
  EXPECT_EQ(evidence.origin_of(Offset{49}, Epoch{2}), BatchOrigin::certain);
  EXPECT_EQ(evidence.origin_of(Offset{55}, Epoch{3}), BatchOrigin::certain);
  for (const int epoch : {1, 2}) EXPECT_EQ(evidence.origin_of(Offset{55}, Epoch{epoch}), BatchOrigin::possible);
  for (const int epoch : {0, 4}) EXPECT_EQ(evidence.origin_of(Offset{55}, Epoch{epoch}), BatchOrigin::foreign);
  evidence.is_in_sync = false;
  EXPECT_EQ(evidence.origin_of(Offset{49}, Epoch{2}), BatchOrigin::foreign);
}

}  // namespace
}  // namespace muir::server
