#include "storage/stores/cloud/credential_cache.h"

#include <gtest/gtest.h>

namespace muir::storage {
namespace {

class CachedCredentials : public ::testing::Test {
 protected:
  CredentialResult after(int seconds) {
    clock_.advance(std::chrono::seconds(seconds));
    return cache_.get();
  }

  CredentialResult fetch() {
    ++calls_;
    meanwhile_();
    if (fails_) return StoreError{};
    return CloudCredentials{std::to_string(calls_), "", "", clock_.wall_ms() + 3'600'000};
  }

  ManualClock clock_;
  int calls_ = 0;
  bool fails_ = false;
  std::function<void()> meanwhile_ = [] {};
  CredentialCache cache_{[this] { return fetch(); }, clock_};
};

TEST_F(CachedCredentials, AreRenewedAtHalfTimeWithoutBlockingOthers) {
  EXPECT_EQ(after(0)->id, "1");
  EXPECT_EQ(after(1799)->id, "1");
  meanwhile_ = [this] { EXPECT_EQ(cache_.get()->id, "1"); };
  EXPECT_EQ(after(1)->id, "2");
}

TEST_F(CachedCredentials, OutlastAFailingSourceUntilTheyExpire) {
  ASSERT_TRUE(after(0));
  fails_ = true;
  EXPECT_EQ(after(3599)->id, "1");
  EXPECT_FALSE(after(1));
  fails_ = false;
  EXPECT_FALSE(after(0));
  EXPECT_EQ(after(1)->id, "4");
}

TEST_F(CachedCredentials, RejectionsRenewThemOnceASecond) {
  ASSERT_TRUE(after(0));
  cache_.renew_soon();
  EXPECT_EQ(after(0)->id, "1");
  EXPECT_EQ(after(1)->id, "2");
}

}  // namespace
}  // namespace muir::storage
