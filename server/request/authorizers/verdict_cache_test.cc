#include "server/request/authorizers/verdict_cache.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

constexpr std::chrono::seconds kLifetime{10};
constexpr Instant kStart{std::chrono::hours{1}};

TEST(VerdictCache, KeepsTheLastVerdictOfAClientUntilItExpires) {
  VerdictCache cache(10);
  cache.put("alice", "a", true, kStart, kLifetime);
  EXPECT_TRUE(cache.find("alice", "a", kStart)->is_allowed);
  EXPECT_FALSE(cache.find("bob", "a", kStart));
  cache.put("alice", "a", false, kStart, kLifetime);
  EXPECT_FALSE(cache.find("alice", "a", kStart + kLifetime / 2)->is_allowed);
  EXPECT_FALSE(cache.find("alice", "a", kStart + kLifetime));
}

TEST(VerdictCache, AClientWithManyNamesDisplacesOnlyItsOwnUnusedOnes) {
  VerdictCache cache(10);
  cache.put("alice", "a", true, kStart, kLifetime);
  for (int i = 0; i < 100; ++i) {
    cache.put("bob", std::to_string(i), true, kStart, kLifetime);
    ASSERT_TRUE(cache.find("bob", "0", kStart));
  }
  EXPECT_TRUE(cache.find("alice", "a", kStart));
  EXPECT_TRUE(cache.find("bob", "92", kStart));
  EXPECT_FALSE(cache.find("bob", "91", kStart));
}

TEST(VerdictCache, RemovesExpiredVerdictsFirst) {
  VerdictCache cache(10);
  for (int i = 0; i < 10; ++i) cache.put(std::to_string(i), "a", true, kStart, kLifetime);
  for (int i = 0; i < 10; ++i) cache.put("bob", std::to_string(i), true, kStart + kLifetime, kLifetime);
  EXPECT_TRUE(cache.find("bob", "0", kStart + kLifetime));
}

TEST(VerdictCache, CountsLongNamesSeveralTimes) {
  VerdictCache cache(10);
  const std::string name(10 * VerdictCache::kBytesPerUnit, 'a');
  cache.put("bob", name, true, kStart, kLifetime);
  EXPECT_FALSE(cache.find("bob", name, kStart));
}

TEST(VerdictCache, WithoutRoomAVerdictExpiresAtOnce) {
  VerdictCache cache(0);
  EXPECT_EQ(cache.put("bob", "a", true, kStart, kLifetime), kStart);
}

}  // namespace
}  // namespace muir::server
