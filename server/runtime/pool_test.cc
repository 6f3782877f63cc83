#include "server/runtime/pool.h"

#include <array>
#include <future>

#include <gtest/gtest.h>

#include "server/runtime/job_queue.h"

namespace muir::server {
namespace {

using namespace std::chrono_literals;

struct FakeCpuOwner final : CpuOwner {
  std::int64_t share_weight() const override { return weight; }
  void charge(std::chrono::nanoseconds time, Instant) override { charged += time; }

  std::int64_t weight = 1;
  std::chrono::nanoseconds charged{0};
};

TEST(JobQueue, GivesOneOwnerNoSpareThread) {
  JobQueue<int> queue(2, 8);
  for (int job = 0; job < 3; ++job) queue.add(nullptr, job);
  EXPECT_EQ(queue.start(), 0);
  EXPECT_EQ(queue.start(), 1);
  EXPECT_EQ(queue.start(), std::nullopt);
  queue.finish(nullptr);
  EXPECT_EQ(queue.start(), 2);
}

TEST(JobQueue, LetsOwnersTakeTurnsWhenTheSpareThreadsAreBusy) {
  const std::array<FakeCpuOwner, 3> owners{};
  JobQueue<std::size_t> queue(1, 1);
  for (std::size_t owner = 0; owner < owners.size(); ++owner)
    for (int i = 0; i < 10; ++i) queue.add(&owners[owner], owner);
  EXPECT_EQ(queue.start(), 0u);
  EXPECT_EQ(queue.start(), 1u);
  for (std::size_t i = 0; i < 9; ++i) {
    EXPECT_EQ(queue.start(), std::nullopt);
    queue.finish(&owners[i % 3]);
    EXPECT_EQ(queue.start(), (i + 2) % 3);
  }
}

TEST(JobQueue, DividesThreadsByWeight) {
  FakeCpuOwner heavy;
  const FakeCpuOwner light;
  heavy.weight = 3;
  JobQueue<int> queue(8, 8);
  for (int i = 0; i < 100; ++i) queue.add(&light, 0);
  for (int i = 0; i < 10; ++i) queue.add(&heavy, 1);
  int of_heavy = 0;
  while (const auto job = queue.start()) of_heavy += *job;
  EXPECT_EQ(queue.running(), 8u);
  EXPECT_EQ(of_heavy, 6);
}

struct PoolOwnersTest : ::testing::Test {
  Task<void> run_as(CpuAccountPtr account, std::function<void()> work) {
    CpuAccount::enter(account);
    co_await pool.run_paid(std::move(work));
    EXPECT_EQ(CpuAccount::current(), account);
  }
  Task<bool> spawn(CpuAccountPtr account, std::function<void()> work) {
    shard.tasks().spawn("job", run_as(std::move(account), std::move(work)));
    co_return true;
  }
  void wait_for_jobs() {
    while (shard.tasks().size() > 0) shard.run_turn(10ms);
  }

  Shard shard{ShardId{0}, "test", system_clock()};
  Pool pool{1};
  std::shared_ptr<FakeCpuOwner> owner = std::make_shared<FakeCpuOwner>();
  CpuAccountPtr of_owner = CpuAccount::create_for_jobs(owner);
};

TEST_F(PoolOwnersTest, RunsAJobWhileThoseOfAnotherOwnerBlock) {
  std::promise<void> has_run;
  const std::shared_future<void> released = has_run.get_future();
  for (int i = 0; i < 50; ++i) shard.run(spawn(of_owner, [released] { released.wait(); }));
  shard.run(spawn(CpuAccount::create_for_jobs(std::make_shared<FakeCpuOwner>()), [&has_run] { has_run.set_value(); }));
  wait_for_jobs();
}

TEST_F(PoolOwnersTest, ChargesAJobOfARequestThatIsNotMeasured) {
  shard.run(spawn(of_owner, [] {
    for (const auto end = CpuAccount::thread_time() + 3ms; CpuAccount::thread_time() < end;) {
    }
  }));
  wait_for_jobs();
  EXPECT_GE(owner->charged, 3ms);
  EXPECT_EQ(of_owner->take_jobs(), owner->charged);
  EXPECT_EQ(of_owner->take(), 0ns);
}

}  // namespace
}  // namespace muir::server
