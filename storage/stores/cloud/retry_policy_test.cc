#include "storage/stores/cloud/retry_policy.h"

#include <gtest/gtest.h>

namespace muir::storage {
namespace {

bool pauses_between(int low_ms, int high_ms, int attempt, const HttpCallResponse& response) {
  const auto ms = RetryPolicy().pause_after(attempt, response, 1000).count();
  return low_ms <= ms && ms <= high_ms;
}

TEST(RetryPolicy, PausesDoubleUpToALimit) {
  EXPECT_TRUE(pauses_between(50, 100, 1, {}));
  EXPECT_TRUE(pauses_between(1000, 2000, 3, {503}));
  EXPECT_TRUE(pauses_between(10'000, 20'000, 999, {429}));
}

TEST(RetryPolicy, FollowsRetryAfterUpToALimit) {
  for (const auto& [text, ms] :
       {std::pair{"7", 7000}, {"Thu, 01 Jan 1970 00:00:09 GMT", 8000}, {"99999", 120'000}, {"-1", 50}, {"soon", 50}})
    EXPECT_TRUE(pauses_between(ms, ms + 50, 1, {500, {{"retry-after", text}}})) << text;
  EXPECT_TRUE(pauses_between(900, 950, 1, {500, {{"x-ms-retry-after-ms", "900"}}}));
}

}  // namespace
}  // namespace muir::storage
