#include "server/runtime/shard.h"

#include <array>
#include <cstdio>
#include <functional>
#include <future>
#include <span>
#include <vector>

#include <gtest/gtest.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "server/runtime/metrics/shard_metrics.h"
#include "server/runtime/pool.h"

namespace muir::server {
namespace {

using std::chrono::milliseconds;

// Two shards.  run_on_a() runs a task on the first and waits for it on the test's thread.
struct ShardTest : ::testing::Test {
  Shard a{ShardId{0}, "a", system_clock()};
  Shard b{ShardId{1}, "b", system_clock()};

  struct Start final : Message {
    Task<void> task;
    Shard* shard = nullptr;
    void run() override { shard->tasks().spawn("test", std::move(task)); }
  };

  void run_on_a(Task<void> task) {
    Start start;
    start.task = std::move(task);
    start.shard = &a;
    a.start();
    b.start();
    a.send(start);
    std::promise<void> done;
    struct Stop final : Message {
      Shard* shard;
      void run() override { shard->stop(); }
    } stop;
    stop.shard = &a;
    a.send(stop);
    a.join();
    b.stop();
    b.join();
  }
};

Task<std::string> whoami() { co_return Shard::current()->name(); }

Task<void> ask(Shard& other, std::string& there, std::string& here, int rounds) {
  for (int i = 0; i < rounds; ++i) there = co_await call(other, [] { return whoami(); });
  here = Shard::current()->name();
}

TEST_F(ShardTest, ACallRunsOnTheOtherShardAndReturnsToItsCaller) {
  std::string there, here;
  run_on_a(ask(b, there, here, 1000));
  EXPECT_EQ(there, "b");
  EXPECT_EQ(here, "a");
}

TEST_F(ShardTest, ACallToTheSameShardRunsDirectly) {
  std::string there, here;
  run_on_a(ask(a, there, here, 3));
  EXPECT_EQ(there, "a");
}

Task<void> wait_for(milliseconds time, bool& done) {
  co_await sleep_until(Shard::current()->clock().now() + time);
  done = true;
}

TEST_F(ShardTest, StoppingWaitsForTasks) {
  bool done = false;
  run_on_a(wait_for(milliseconds{30}, done));
  EXPECT_TRUE(done);
}

struct Counter final : TurnEnd {
  int times = 0;
  void turn_ended() override { ++times; }
};

Task<void> ask_for_turn_end(Counter& counter) {
  for (int i = 0; i < 10; ++i) Shard::current()->at_turn_end(counter);
  co_await sleep_until(Shard::current()->clock().now() + milliseconds{5});
  EXPECT_EQ(counter.times, 1);
  Shard::current()->at_turn_end(counter);
  Shard::current()->forget(counter);
}

TEST_F(ShardTest, RunsATurnEndHookOncePerTurn) {
  Counter counter;
  run_on_a(ask_for_turn_end(counter));
  EXPECT_EQ(counter.times, 1);
}

struct Hook final : TurnEnd {
  std::function<void()> work;
  void turn_ended() override { work(); }
};

TEST_F(ShardTest, AHookMayRemoveOneOfTheSameTurn) {
  std::vector<Counter> counters(30'000);
  Hook first;
  first.work = [&] {
    for (std::size_t i = 1; i < counters.size(); i += 2) a.forget(counters[i]);
  };
  a.at_turn_end(first);
  for (Counter& counter : counters) a.at_turn_end(counter);
  a.run_turn();
  for (std::size_t i = 0; i < counters.size(); ++i) ASSERT_EQ(counters[i].times, i % 2 == 0 ? 1 : 0) << i;
}

struct Signal final : Message {
  std::promise<void> has_run;
  void run() override { std::promise<void>(std::move(has_run)).set_value(); }  // The test may destroy this at once.
};

// Sends the messages in one step of a turn of `sender`.  Returns what that shard has counted.
ShardMetrics send_in_one_step(Shard& sender, Shard& receiver, std::span<Signal> messages) {
  ShardMetrics metrics;
  ShardMetrics::current = &metrics;
  Hook hook;
  hook.work = [&] {
    for (Signal& message : messages) receiver.send(message);
  };
  sender.at_turn_end(hook);
  sender.run_turn();
  ShardMetrics::current = nullptr;
  return metrics;
}

TEST_F(ShardTest, DoesNotWakeALoopThatIsAwake) {
  std::array<Signal, 3> messages;
  const ShardMetrics metrics = send_in_one_step(a, b, messages);
  EXPECT_EQ(metrics.events[Event::messages_sent], 3u);
  EXPECT_EQ(metrics.events[Event::wakeups_sent], 0u);
  EXPECT_TRUE(b.run_turn(Instant::duration::max())) << "the loop does not sleep while it has messages";
}

TEST_F(ShardTest, WakesALoopAtMostOnceForTheMessagesOfOneStep) {
  b.start();
  for (int round = 0; round < 200; ++round) {
    std::vector<Signal> messages(100);
    const std::future<void> last = messages.back().has_run.get_future();
    EXPECT_LE(send_in_one_step(a, b, messages).events[Event::wakeups_sent], 1u);
    last.wait();
  }
  b.stop();
  b.join();
}

Task<void> compute(Pool& pool, int& sum, std::string& where) {
  for (int i = 1; i <= 100; ++i) sum += co_await pool.run([i] { return i; });
  where = Shard::current()->name();
}

TEST_F(ShardTest, ThePoolResumesTheCallerOnItsShard) {
  int sum = 0;
  std::string where;
  Pool pool(2);
  run_on_a(compute(pool, sum, where));
  EXPECT_EQ(sum, 5050);
  EXPECT_EQ(where, "a");
}

struct Standing {
  int policy = 0;
  int niceness = 0;
};

Task<void> look(Pool& pool, Standing& standing) {
  standing = co_await pool.run(
      [] { return Standing{::sched_getscheduler(0), ::getpriority(PRIO_PROCESS, static_cast<id_t>(::gettid()))}; });
}

TEST_F(ShardTest, OnlyABackgroundPoolGetsLessOfABusyCpu) {
  if (::sched_getscheduler(0) != SCHED_OTHER) GTEST_SKIP() << "the operator has chosen a scheduling policy";
  Pool beside(1), behind(1, Pool::Standing::behind_shards), background(1, Pool::Standing::background);
  Standing of_beside, of_behind, of_background;
  const auto look_at_all = [&]() -> Task<void> {
    co_await look(beside, of_beside);
    co_await look(behind, of_behind);
    co_await look(background, of_background);
  };
  run_on_a(look_at_all());
  EXPECT_EQ(of_beside.policy, SCHED_OTHER);
  EXPECT_EQ(of_behind.policy, SCHED_BATCH);
  EXPECT_EQ(of_behind.niceness, of_beside.niceness);
  EXPECT_EQ(of_background.policy, SCHED_BATCH);
  EXPECT_EQ(of_background.niceness, std::min(of_beside.niceness + 10, 19));
}

TEST_F(ShardTest, OnlyTheJobsOfAComputingPoolAreInterrupted) {
  Pool behind(1, Pool::Standing::behind_shards), computing(1, Pool::Standing::computing);
  const auto sleep_briefly = [] { return ::usleep(20'000); };
  const auto sleep_long = [] { return ::usleep(30'000'000) == 0 ? 0 : errno; };
  const auto run_jobs = [&]() -> Task<void> {
    const int interrupted = co_await computing.run(sleep_long);
    const int undisturbed = co_await behind.run(sleep_briefly);
    EXPECT_EQ(interrupted, EINTR);
    EXPECT_EQ(undisturbed, 0);
  };
  run_on_a(run_jobs());
}

Task<void> look_at_slice(std::chrono::nanoseconds& slice) {
  std::array<std::uint64_t, 7> attributes{};  // sched_getattr(2): the time slice is in the fourth word.
  EXPECT_EQ(::syscall(SYS_sched_getattr, 0, attributes.data(), sizeof attributes, 0), 0);
  slice = std::chrono::nanoseconds(attributes[3]);
  co_return;
}

TEST_F(ShardTest, HasShortTimeSlicesIfTheKernelSupportsThem) {
  if (::sched_getscheduler(0) != SCHED_OTHER) GTEST_SKIP() << "the operator has chosen a scheduling policy";
  utsname system{};
  ASSERT_EQ(::uname(&system), 0);
  int major = 0, minor = 0;
  ASSERT_EQ(std::sscanf(system.release, "%d.%d", &major, &minor), 2);
  if (std::pair(major, minor) < std::pair(6, 12)) GTEST_SKIP() << "Linux " << system.release << " is too old";
  std::chrono::nanoseconds slice{};
  run_on_a(look_at_slice(slice));
  EXPECT_EQ(slice, std::chrono::microseconds{300});
}

struct Paid {
  CpuAccount* after = nullptr;
};

Task<void> do_for(CpuAccountPtr payer, Pool& pool, Paid& paid) {
  CpuAccount::enter(payer);
  const auto work = [] {
    for (const auto end = CpuAccount::thread_time() + milliseconds{1}; CpuAccount::thread_time() < end;) {
    }
  };
  co_await pool.run_paid(work);
  paid.after = CpuAccount::current();
  CpuAccount::leave();
  co_await pool.run([&paid] {
    if (CpuAccount::current() != nullptr) paid = {};
    return true;
  });
}

TEST_F(ShardTest, RunPaidChargesTheAccountOfTheCaller) {
  const auto payer = CpuAccount::create();
  Paid paid;
  Pool pool(1);
  run_on_a(do_for(payer, pool, paid));
  EXPECT_GE(payer->take_jobs(), milliseconds{1});
  EXPECT_EQ(paid.after, payer);
}

TEST(ShardWithoutThread, RunsLoopTurnsOnTheThreadOfTheCaller) {
  ManualClock clock;
  Shard shard(ShardId{0}, "test", clock);
  bool done = false;
  struct Start final : Message {
    Shard* shard;
    bool* done;
    void run() override { shard->tasks().spawn("wait", wait_for(milliseconds{30}, *done)); }
  } start;
  start.shard = &shard;
  start.done = &done;
  shard.send(start);

  while (shard.run_turn()) {
  }
  EXPECT_FALSE(done);
  clock.advance(milliseconds{31});
  shard.run_turn();

  EXPECT_TRUE(done);
  EXPECT_EQ(Shard::current(), nullptr);
}

struct SharedCalls {
  int count = 0;
};

// The other shard has no timer of its own, so its thread has to learn of this one.
Task<std::thread::id> count_call(int expected) {
  const std::thread::id thread = std::this_thread::get_id();
  EXPECT_EQ(Shard::current()->name(), "b");
  EXPECT_EQ(shard_metrics(), nullptr);
  EXPECT_EQ(Shard::current()->local<SharedCalls>().count++, expected);
  co_await sleep_until(system_clock().now() + milliseconds{1});
  co_return thread;
}

Task<void> call_until_shared(Shard& other, ShardMetrics& metrics, int& shared) {
  ShardMetrics::current = &metrics;
  for (int i = 0; i < 20'000 && shared < 20; ++i) {
    co_await sleep_until(system_clock().now() + milliseconds{1});
    const std::thread::id here = std::this_thread::get_id();
    const std::thread::id there = co_await call(other, [i] { return count_call(i); });
    shared += here == there ? 1 : 0;
    EXPECT_EQ(shard_metrics(), &metrics);
  }
}

TEST_F(ShardTest, ASleepingShardRunsOnTheThreadOfItsCallerWithItsOwnState) {
  a.share_threads();
  b.share_threads();
  ShardMetrics metrics;
  int shared = 0;
  run_on_a(call_until_shared(b, metrics, shared));
  EXPECT_EQ(shared, 20);
}

}  // namespace
}  // namespace muir::server
