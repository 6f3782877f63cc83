#include "server/transport/link_failures.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

using namespace std::chrono_literals;

struct LinkFailuresTest : ::testing::Test {
  LinkFailures failures;
  const NodeAddress one{"one", 9093}, two{"two", 9093};
  const Instant start = Instant{} + 1h;
};

TEST_F(LinkFailuresTest, LogsEachReasonOfEachNodeOnceInAWhile) {
  EXPECT_TRUE(failures.note_failure(one, "refused", start));
  EXPECT_FALSE(failures.note_failure(one, "refused", start + 29s));
  EXPECT_TRUE(failures.note_failure(two, "refused", start + 29s));
  EXPECT_TRUE(failures.note_failure(one, "refused", start + 30s));
  EXPECT_TRUE(failures.note_failure(one, "untrusted", start + 31s));
}

TEST_F(LinkFailuresTest, LimitsTheLinesOfReasonsThatAlternate) {
  int lines = 0;
  for (int i = 0; i < 1000; ++i) lines += failures.note_failure(one, i % 2 == 0 ? "refused" : "reset", start) ? 1 : 0;
  EXPECT_EQ(lines, LogRateLimiter::kLines);
}

TEST_F(LinkFailuresTest, ListsTheNodesThatStillFail) {
  failures.note_failure(one, "one refuses", start);
  failures.note_failure(two, "two is silent", start);
  EXPECT_EQ(failures.reasons(), "one refuses; two is silent");
  failures.note_success(one);
  EXPECT_EQ(failures.reasons(), "two is silent");
}

}  // namespace
}  // namespace muir::server
