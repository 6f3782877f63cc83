#include "server/runtime/cpu_account.h"

#include <ctime>
#include <thread>

#include <gtest/gtest.h>

#include "server/runtime/shard.h"

namespace muir::server {
namespace {

using namespace std::chrono_literals;

std::chrono::nanoseconds thread_time() {
  timespec now{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
  return std::chrono::seconds(now.tv_sec) + std::chrono::nanoseconds(now.tv_nsec);
}

void work_for(std::chrono::nanoseconds time) {
  const auto end = thread_time() + time;
  while (thread_time() < end) {
  }
}

TEST(CpuAccount, IsChargedWhileItIsCurrent) {
  const auto one = CpuAccount::create();
  const auto other = CpuAccount::create();
  CpuAccount::enter(one);
  work_for(10ms);
  CpuAccount::enter(other);
  work_for(5ms);
  CpuAccount::leave();
  work_for(20ms);

  const auto of_one = one->take();
  const auto of_other = other->take();

  EXPECT_GE(of_one, 10ms);
  EXPECT_LT(of_one, 14ms);
  EXPECT_GE(of_other, 5ms);
  EXPECT_LT(of_other, 9ms);
  EXPECT_EQ(one->take(), 0ns);
}

TEST(CpuAccount, IsNotChargedForSleep) {
  const auto account = CpuAccount::create();
  CpuAccount::enter(account);
  std::this_thread::sleep_for(20ms);
  CpuAccount::leave();
  EXPECT_LT(account->take(), 10ms);
}

TEST(CpuAccount, CanBeReadWhileItIsCurrent) {
  const auto account = CpuAccount::create();
  CpuAccount::enter(account);
  work_for(3ms);
  EXPECT_GE(account->take(), 3ms);
  work_for(2ms);
  EXPECT_GE(account->take(), 2ms);
  CpuAccount::leave();
}

constexpr auto kWaitTime = 20ms;

// Plays one wait of an event loop that uses kWaitTime of CPU time.
void wait_in_loop() {
  const CpuAccount::LoopWait wait;
  work_for(kWaitTime);
}

// Plays one short event, and returns how many waits the account is charged for.
std::int64_t waits_charged_to(const CpuAccountPtr& account) {
  CpuAccount::enter(account);
  CpuAccount::leave();
  return account->take() / kWaitTime;
}

// Returns an account that pays for wake-ups.  It has had an event, so the next waits are measured.
CpuAccountPtr active_account() {
  auto account = CpuAccount::create(CpuAccount::WakeUps::charged);
  waits_charged_to(account);
  return account;
}

TEST(CpuAccount, PaysOnceForTheWaitsBeforeItsEvent) {
  const auto account = active_account();
  const auto other = active_account();
  wait_in_loop();
  wait_in_loop();
  EXPECT_EQ(waits_charged_to(account), 2);
  EXPECT_EQ(waits_charged_to(other), 0);
  EXPECT_EQ(waits_charged_to(account), 0);
}

TEST(CpuAccount, DoesNotPayForTheWaitBeforeAnEventWithoutAccount) {
  const auto account = active_account();
  wait_in_loop();
  CpuAccount::leave();
  EXPECT_EQ(waits_charged_to(account), 0);
}

TEST(CpuAccount, PaysForNoWaitByDefault) {
  const auto account = active_account();
  wait_in_loop();
  EXPECT_EQ(waits_charged_to(CpuAccount::create()), 0);
  EXPECT_EQ(waits_charged_to(account), 0);
}

TEST(CpuAccount, StopsMeasuringWaitsWhenItHasNoEvents) {
  const auto account = active_account();
  for (int i = 1; i < CpuAccount::LoopWait::kMeasuredMax; ++i) {
    const CpuAccount::LoopWait wait;
  }
  wait_in_loop();
  wait_in_loop();
  EXPECT_EQ(waits_charged_to(account), 1);
}

TEST(CpuAccount, ShowsFlushedTimeToAnotherThread) {
  const auto account = CpuAccount::create();
  CpuAccount::enter(account);
  work_for(3ms);
  CpuAccount::flush();
  std::thread([&] { EXPECT_GE(account->take(), 3ms); }).join();
  CpuAccount::leave();
}

Task<void> work_there(std::chrono::nanoseconds time) {
  work_for(time);
  co_return;
}

Task<void> spend(Shard& other, CpuAccountPtr account, bool& has_ended) {
  CpuAccount::enter(account);
  const auto there = [] { return work_there(5ms); };
  co_await call(other, there);
  EXPECT_EQ(CpuAccount::current(), account) << "the caller continues with the same account";
  has_ended = true;
}

// Runs both shards in turns on the test's thread.
TEST(CpuAccount, FollowsACallToAnotherShardAndEndsWithTheEvent) {
  Shard here(ShardId{0}, "here", system_clock());
  Shard there(ShardId{1}, "there", system_clock());
  const auto account = CpuAccount::create();
  bool has_ended = false;
  struct Start final : Message {
    std::function<void()> begin;
    void run() override { begin(); }
  } start;
  start.begin = [&] { here.tasks().spawn("spend", spend(there, account, has_ended)); };
  here.send(start);

  for (int i = 0; i < 10 && !has_ended; ++i) {
    here.run_turn();
    EXPECT_EQ(CpuAccount::current(), nullptr);
    there.run_turn();
    EXPECT_EQ(CpuAccount::current(), nullptr);
  }

  ASSERT_TRUE(has_ended);
  const auto spent = account->take();
  EXPECT_GE(spent, 5ms);
  EXPECT_LT(spent, 9ms);
}

}  // namespace
}  // namespace muir::server
