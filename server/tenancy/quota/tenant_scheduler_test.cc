#include "server/tenancy/quota/tenant_scheduler.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

using namespace std::chrono_literals;

// Runs one shard on a clock that only requests move.  A request takes one millisecond, and a connection sends the next
// one at once.
struct TenantSchedulerTest : ::testing::Test {
  struct Client {
    std::shared_ptr<TenantUsage> usage = std::make_shared<TenantUsage>();
    std::shared_ptr<TenantShare> share;
    int served = 0;
    bool has_left = false;
  };

  ~TenantSchedulerTest() override {
    first.has_left = second.has_left = true;
    while (shard.tasks().size() > 0) shard.run_turn();
  }

  std::shared_ptr<TenantShare> share_for(const std::shared_ptr<TenantUsage>& usage) {
    return scheduler.share_of(std::make_shared<TenantBudget>(usage, std::vector{&shard}, QuotaScope::Windows{}));
  }

  void connect(Client& client, std::int64_t weight, int connections) {
    client.share = share_for(client.usage);
    client.share->budget().weight = weight;
    shard.run(spawn(client, connections));
  }

  Task<bool> spawn(Client& client, int connections) {
    for (int i = 0; i < connections; ++i) shard.tasks().spawn("connection", send_requests(client));
    co_return true;
  }

  Task<void> send_requests(Client& client) {
    while (!client.has_left) {
      if (scheduler.is_contended()) {
        co_await scheduler.wait_for_turn(*client.share);
      } else {
        co_await YieldToLoop();
      }
      clock.advance(1ms);
      busy += 10us * busy_percent;
      client.share->meter().count_request(10);
      client.share->meter().count_time(1ms, clock.now());
      ++client.served;
    }
  }

  // Counts the requests that are served in `time`.
  void run_for(std::chrono::milliseconds time) {
    first.served = second.served = 0;
    for (const Instant end = clock.now() + time; clock.now() < end;) ASSERT_TRUE(shard.run_turn()) << "the loop sleeps";
  }

  void stay_idle() {
    clock.advance(TenantScheduler::kIdleKept + 1s);
    shard.run_turn();
  }

  ManualClock clock;
  Shard shard{ShardId{0}, "test", clock};
  int busy_percent = 100;
  std::chrono::nanoseconds busy{0};
  TenantScheduler scheduler{shard, [this] { return busy; }, 1};
  Client first, second;
};

TEST_F(TenantSchedulerTest, SharesASaturatedShardByWeightAndNotByConnections) {
  connect(first, 3, 1);
  connect(second, 1, 50);
  run_for(300ms);
  run_for(4s);
  EXPECT_NEAR(first.served, 3000, 10);
  EXPECT_NEAR(second.served, 1000, 10);
}

TEST_F(TenantSchedulerTest, HoldsNobodyBackWhileTheShardHasTimeLeft) {
  busy_percent = TenantScheduler::kSaturatedPercent - 10;
  connect(first, 3, 1);
  connect(second, 1, 9);
  run_for(1s);
  EXPECT_FALSE(scheduler.is_contended());
  EXPECT_NEAR(second.served, 900, 10);
}

TEST_F(TenantSchedulerTest, IsNotContendedByOneTenant) {
  connect(first, 1, 5);
  run_for(100ms);
  EXPECT_FALSE(scheduler.is_contended());
  connect(second, 1, 5);
  run_for(100ms);
  EXPECT_TRUE(scheduler.is_contended());
  second.has_left = true;
  run_for(100ms + TenantScheduler::kUserKept);
  EXPECT_FALSE(scheduler.is_contended());
}

TEST_F(TenantSchedulerTest, DoesNotStarveTheSmallestWeight) {
  connect(first, 1'000'000, 1);
  connect(second, 1, 1);
  run_for(300ms);
  run_for(10s);
  EXPECT_GE(second.served, 9);
  EXPECT_LE(second.served, 20);
}

TEST_F(TenantSchedulerTest, PublishesTheUsageAfterAPeriodAndThenRests) {
  const auto share = share_for(first.usage);
  share->meter().count_request(100);
  share->meter().count_fetched(7);
  share->meter().count_time(1500ns, clock.now());
  for (int period = 0; period < 2; ++period) {
    share->meter().count_request(0);
    share->meter().count_time(750ns, clock.now());
    clock.advance(TenantScheduler::kPeriod + 1ms);
    shard.run_turn();
  }
  EXPECT_EQ(first.usage->requests, 3);
  EXPECT_EQ(first.usage->produced_bytes, 100);
  EXPECT_EQ(first.usage->fetched_bytes, 7);
  EXPECT_EQ(first.usage->cpu_microseconds, 3);
  stay_idle();
  EXPECT_EQ(shard.timers().size(), 0u);
}

TEST_F(TenantSchedulerTest, RemovesATenantWithoutConnections) {
  auto connected = share_for(first.usage);
  const std::weak_ptr<TenantBudget> budget = connected->meter().budget();
  for (int i = 0; i < 2; ++i) stay_idle();
  EXPECT_EQ(scheduler.share_of(budget.lock()), connected);
  std::exchange(connected, nullptr)->meter();
  for (int i = 0; i < 2; ++i) stay_idle();
  EXPECT_TRUE(budget.expired());
}

TEST_F(TenantSchedulerTest, KeepsADebtUntilItIsPaidOrTheTenantIsDeleted) {
  const auto in_debt = [this](const std::shared_ptr<TenantUsage>& usage) {
    const auto share = share_for(usage);
    share->budget().produce.set_rate(1);
    share->budget().produce.reserve(100, clock.now());
    return std::weak_ptr(share);
  };
  const auto kept = in_debt(first.usage);
  const auto deleted = in_debt(std::make_shared<TenantUsage>());
  stay_idle();
  EXPECT_FALSE(kept.expired());
  EXPECT_TRUE(deleted.expired());
  stay_idle();
  EXPECT_TRUE(kept.expired());
}

}  // namespace
}  // namespace muir::server
