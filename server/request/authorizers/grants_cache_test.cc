#include "server/request/authorizers/grants_cache.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

using std::chrono::seconds;

class GrantsCacheTest : public ::testing::Test {
 protected:
  GrantsCache::TokenPtr token_for(int lifetime_seconds) const {
    auto token = std::make_shared<auth::AccessToken>();
    token->expires_at_ms = clock_.wall_ms() + lifetime_seconds * 1000;
    return token;
  }

  ManualClock clock_;
  GrantsCache cache_{{.period = seconds(60), .idle_time_max = seconds(50), .bytes_max = 2000}, clock_};
  const GrantsCache::TokenPtr token_ = token_for(1000);
};

TEST_F(GrantsCacheTest, RefreshesOnlyActiveUsersAndWithTheirLatestToken) {
  const auto brief = token_for(30);
  cache_.put("idle", token_, {});
  cache_.put("expired", brief, {});
  cache_.put("active", brief, {});
  clock_.advance(seconds(20));
  cache_.find("expired", brief, false);
  cache_.find("active", token_, false);
  clock_.advance(seconds(40));
  const auto due = cache_.begin_refresh({});
  EXPECT_EQ(due->user, "active");
  EXPECT_EQ(due->token, token_);
  EXPECT_FALSE(cache_.find("idle", token_, false).grants);
  EXPECT_FALSE(cache_.find("expired", token_, false).grants);
}

TEST_F(GrantsCacheTest, TheVersionChangesOnlyWithTheGrants) {
  const std::uint64_t version = cache_.put("a", token_, {}).version;
  EXPECT_EQ(cache_.put("a", token_, {}).version, version);
  EXPECT_NE(cache_.put("a", token_, *KeycloakGrants::parse(R"([{"rsname":"Topic:a"}])", "")).version, version);
}

TEST_F(GrantsCacheTest, ReturnsButDoesNotKeepGrantsBeyondItsLimit) {
  for (const char* const user : {"a", "b", "c", "d"}) EXPECT_TRUE(cache_.put(user, token_, {}).grants);
  EXPECT_TRUE(cache_.find("c", token_, false).grants);
  EXPECT_FALSE(cache_.find("d", token_, false).grants);
  cache_.put("c", token_, *KeycloakGrants::parse(R"([{"rsname":"Topic:)" + std::string(1000, 'a') + "\"}]", ""));
  EXPECT_FALSE(cache_.find("c", token_, false).grants);
}

}  // namespace
}  // namespace muir::server
