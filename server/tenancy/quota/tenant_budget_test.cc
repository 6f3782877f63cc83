#include "server/tenancy/quota/tenant_budget.h"

#include <gtest/gtest.h>

#include "server/tenancy/tenant/tenant_settings.h"

namespace muir::server {
namespace {

using namespace std::chrono_literals;

struct TenantBudgetTest : ::testing::Test {
  void follow() { budget.follow(limits, ++version, now); }

  TenantBudget budget{std::make_shared<TenantUsage>(), {}, {}};
  TenantLimits limits;
  std::uint64_t version = 0;
  Instant now{1s};
};

TEST_F(TenantBudgetTest, UsesTheLowerOfTheBrokersLimitAndItsShare) {
  limits.cluster_fetch = {1000, 0.5};
  follow();
  EXPECT_EQ(budget.fetch.rate(), 500);
  EXPECT_EQ(budget.produce.rate(), 0);
  limits.fetch_bytes_per_second = 400;
  follow();
  EXPECT_EQ(budget.fetch.rate(), 400);
  limits.cluster_fetch.own_share = 0.25;
  follow();
  EXPECT_EQ(budget.fetch.rate(), 250);
  limits.cluster_fetch.limit.reset();
  follow();
  EXPECT_EQ(budget.fetch.rate(), 400);
}

TEST_F(TenantBudgetTest, KeepsDebtAndTurnsForANewShareButNotForANewLimit) {
  limits.cluster_produce = {2000, 0.5};
  follow();
  budget.produce.reserve(4100, now);
  RateLimit::Turn turn = *budget.produce.reserve(2000, now);
  for (const double share : {0.25, 1.0}) {
    limits.cluster_produce.own_share = share;
    follow();
    EXPECT_EQ(budget.produce.debt(now), 3s / share);
    ASSERT_TRUE(budget.produce.update(turn, now));
    EXPECT_EQ(turn.begins - now, 2s / share);
  }
  limits.cluster_produce.limit = 3000;
  follow();
  EXPECT_EQ(budget.produce.debt(now), 0s);
  EXPECT_FALSE(budget.produce.update(turn, now));
}

TEST_F(TenantBudgetTest, DoublesOnlyTheLimitsOfABrokerThatStandsIn) {
  limits = {.connections = INT64_MAX, .produce_bytes_per_second = 400, .fetch_bytes_per_second = 400, .cpu_percent = 1};
  limits.cluster_fetch.limit = 500;
  limits.stands_in = true;
  follow();
  EXPECT_EQ(budget.produce.rate(), 800);
  EXPECT_EQ(budget.fetch.rate(), 500);
  EXPECT_EQ(budget.cpu.rate(), 2e7);
  EXPECT_EQ(limits.on_this_broker(limits.connections), INT64_MAX);
}

TEST_F(TenantBudgetTest, LimitsChangesByDefault) {
  follow();
  EXPECT_EQ(budget.changes.reserve(30'100, now)->paid, now + 1s);
  EXPECT_EQ(budget.mutations.reserve(30'100, now)->paid, now + 1s);
  limits.changes_per_second = limits.mutations_per_second = 2;
  follow();
  EXPECT_EQ(budget.changes.reserve(22, now)->paid, now + 1s);
  EXPECT_FALSE(has_rate_limit(limits));
}

TEST_F(TenantBudgetTest, TakesOnlyChargedTimeFromTheLimit) {
  limits.cpu_percent = 10;
  follow();
  budget.count_time(1s);
  budget.charge(110ms, now);
  EXPECT_EQ(budget.cpu.debt(now), 1s);
  EXPECT_EQ(budget.usage->cpu_microseconds, 1'110'000);
}

}  // namespace
}  // namespace muir::server
