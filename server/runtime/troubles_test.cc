#include "server/runtime/troubles.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

struct TroubleList : ::testing::Test {
  ManualClock clock;
  Troubles all{clock};
};

TEST_F(TroubleList, ShowsAFailureAfterItsDelayUntilItEnds) {
  for (const TroubleKind& kind : trouble_kinds()) {
    ASSERT_EQ(&kind_of_trouble(kind.job), &kind);
    all.report(kind.job, "orders", "denied");
    EXPECT_EQ(all.list().empty(), kind.delay.count() > 0);
    clock.advance(kind.delay);
    all.report(kind.job, "orders", "");
    EXPECT_EQ(all.list().at(0).message, "denied");
    EXPECT_EQ(all.list().at(0).age, kind.delay);
    clock.advance(std::chrono::hours{1});
    EXPECT_EQ(all.list().empty(), kind.lifetime.count() > 0);
    all.clear(kind.job, "orders");
    EXPECT_TRUE(all.list().empty());
  }
}

TEST_F(TroubleList, ShowsAnAttemptWhileItMakesNoProgress) {
  {
    const Troubles::Attempt attempt(Job::tiered_upload, "orders-0", all);
    EXPECT_TRUE(all.list().empty());
    clock.advance(Troubles::kHangTime);
    EXPECT_EQ(all.list().at(0).subject, "orders-0");
  }
  EXPECT_TRUE(all.list().empty());
}

TEST_F(TroubleList, ManySubjectsOfOneJobHideNoOtherJob) {
  for (int i = 0; i < 1000; ++i) all.report(Job::encryption_key, std::to_string(i), std::string(5000, 'x'));
  all.report(Job::key_source, "acme", "denied");
  EXPECT_EQ(all.list().size(), Troubles::kSubjectsMax + 1);
  EXPECT_EQ(all.list().front().message.size(), Troubles::kMessageBytesMax);
}

}  // namespace
}  // namespace muir::server
