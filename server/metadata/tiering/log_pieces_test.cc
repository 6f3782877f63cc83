#include "server/metadata/tiering/log_pieces.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

const Uuid kTopicOfPieces = Uuid::from_halves(7, 0xfbff'ffff'ffff'ffff);

std::vector<PieceChain> chains_of(const std::vector<std::string>& names) {
  PieceChains all;
  for (const std::string& name : names) all.add(PieceChain::prefix_of(kTopicOfPieces, PartitionId{3}) + name);
  return all[{kTopicOfPieces, PartitionId{3}}];
}

TEST(PieceChain, IsCompleteWhenItReachesItsTargetWithoutAGap) {
  EXPECT_FALSE(chains_of({"5_20_0_10_0_99_plain"}).front().is_complete());
  EXPECT_FALSE(chains_of({"5_20_10_20_0_99_plain"}).front().is_complete());
  EXPECT_FALSE(chains_of({"5_20_0_9_0_99_plain", "5_20_10_20_0_99_plain"}).front().is_complete());
  const PieceChain chain = chains_of({"5_20_30_40_1_1_plain", "5_20_10_20_0_2_plain", "5_20_0_10_-1_4_plain"}).front();
  EXPECT_TRUE(chain.is_complete());
  EXPECT_EQ(chain.end(), Offset{20});
  EXPECT_EQ(chain.size_bytes(), 7);
}

TEST(PieceChain, AcceptsPiecesOfTwoLeadersThatOverlap) {
  const auto chains =
      chains_of({"5_9_0_10_0_1_plain", "5_9_10_30_0_1_plain", "5_9_10_15_0_1_plain", "5_9_30_31_1_1_plain"});
  EXPECT_EQ(chains.front().end(), Offset{31});
}

TEST(PieceChains, HaveTheOldestFirstAndKeepKeysApart) {
  const auto chains = chains_of({"10_1_0_1_0_1_secrets-0a", "9_1_0_1_0_1_secrets-0b", "10_1_0_1_0_1_secrets-0b"});
  ASSERT_EQ(chains.size(), 3U);
  EXPECT_EQ(chains.front().began_ms, 9);
}

TEST(PieceChains, IgnoreOtherObjects) {
  for (const char* const name : {"", "5_20_0_10_0_99", "5_20_0_10_0_99_plain_", "05_20_0_10_0_99_plain",
                                 "5_20_10_10_0_99_plain", "5_20_-1_10_0_99_plain", "5_20_0_10_0_-1_plain"})
    EXPECT_TRUE(chains_of({name}).empty()) << name;
}

}  // namespace
}  // namespace muir::server
