#include "server/request/response_shares.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

constexpr std::size_t kLimit = 1000;

TEST(ResponseShares, LetsOneOwnerUseTheWholeLimit) {
  ResponseShares shares;
  EXPECT_TRUE(shares.add("acme", 600, kLimit));
  EXPECT_TRUE(shares.add("acme", 400, kLimit));
  EXPECT_FALSE(shares.add("acme", 1, kLimit));
}

TEST(ResponseShares, StopsOnlyTheOwnerWithMoreThanItsShare) {
  ResponseShares shares;
  EXPECT_TRUE(shares.add("acme", 990, kLimit));
  EXPECT_TRUE(shares.add("globex", 500, kLimit));
  EXPECT_FALSE(shares.add("acme", 1, kLimit));
  EXPECT_FALSE(shares.add("globex", 1, kLimit));
}

TEST(ResponseShares, ForgetsWhatIsReleased) {
  ResponseShares shares;
  EXPECT_FALSE(shares.add("acme", 2000, kLimit));
  shares.release("acme", 2000);
  EXPECT_TRUE(shares.add("globex", kLimit, kLimit));
}

}  // namespace
}  // namespace muir::server
