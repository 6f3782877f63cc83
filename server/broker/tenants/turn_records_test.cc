#include "server/broker/tenants/turn_records.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

TEST(TurnRecords, FollowTheOrderOfTheTopicAndSkipABrokerThatHasFailed) {
  TurnRecords turns;
  const Instant began{};
  for (const char* const key : {"2", "1", "3"}) turns.apply(key, true, began);
  EXPECT_FALSE(turns.is_turn_of("1", began));
  turns.apply("2", false, began);
  EXPECT_TRUE(turns.is_turn_of("1", began));
  EXPECT_TRUE(turns.is_turn_of("3", began + TurnRecords::kTurnMax));
}

}  // namespace
}  // namespace muir::server
