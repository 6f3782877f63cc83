#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <boost/intrusive/list.hpp>

#include "server/runtime/cpu_account.h"
#include "server/runtime/loop_load.h"
#include "server/runtime/mailbox.h"
#include "server/runtime/socket_poll.h"
#include "server/runtime/timer_wheel.h"
#include "server/runtime/yield_to_loop.h"
#include "wire/base/clock.h"
#include "wire/base/ids.h"
#include "wire/base/slot.h"
#include "wire/base/task.h"
#include "wire/base/task_group.h"

namespace muir::storage {
class OpenFiles;
}

namespace muir::server {

struct ShardMetrics;

using ShardId = StrongId<struct ShardIdTag, std::uint32_t>;

// Work to do once at the end of the current loop turn, however often it was requested.  For example, many appends to a
// partition cause one wake-up of each reader.
// Owner: the object that embeds it; used only on its shard.
class TurnEnd {
 public:
  virtual void turn_ended() = 0;

 protected:
  ~TurnEnd() = default;

 private:
  friend class Shard;
  using Link = boost::intrusive::list_member_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>>;
  Link queued_;
};

// One thread with one event loop, and all objects that belong to it.  A partition, a connection or a coordinator
// belongs to exactly one shard, and only that shard uses it; other shards send messages (call() below).
// The data shards are numbered from 0; the controller's shard runs Raft and the metadata.
class Shard {
 public:
  Shard(ShardId id, std::string name, const Clock& clock);
  Shard(const Shard&) = delete;
  Shard& operator=(const Shard&) = delete;
  ~Shard();  // Requires stop() and join() before, if start() was called.

  // Returns the shard of the calling thread, or null if the thread belongs to no shard.
  static Shard* current() { return current_; }

  // Lets this shard run the messages that it sends to a sleeping shard with the same setting, while both have little
  // load (ADR 140).  So state of a shard is never thread_local: see local().  Call it before start().
  void share_threads() { shares_threads_ = true; }

  void start();

  // Runs one loop turn on the calling thread, instead of start().  Tests use it to control their shards and the clock.
  // Waits up to `sleep_max` if there is nothing to do.  Returns true while there is more to do now.
  bool run_turn(Instant::duration sleep_max = Instant::duration::zero());

  // Runs `task` and this loop on the calling thread until the task has ended, instead of start().  For programs that do
  // one thing at a time.
  template <class T>
  T run(Task<T> task);

  // Ends the loop after the last of tasks() has ended.  May be called from any thread.
  void stop();
  void join();

  // Sends a message to this shard, from any thread.  `message` must stay at its address until it has run.
  // Only a loop that sleeps is woken.  Another shard does that after the current step of its turn, once for all the
  // messages of that step.
  void send(Message& message);

  // Returns the recent share of time in which the loop did not sleep, from 0 to 100.  May be called from any thread.
  int load_percent() const { return load_.percent(clock_.now(), is_asleep_.load()); }

  // Call the functions below only on this shard, or before start().
  ShardId id() const { return id_; }
  const std::string& name() const { return name_; }
  const Clock& clock() const { return clock_; }
  TimerWheel& timers() { return timers_; }
  TaskGroup& tasks() { return tasks_; }
  SocketPoll& sockets() { return sockets_; }
  bool is_stopping() const { return stopping_.load(std::memory_order_relaxed); }

  // Returns the CPU time of this shard's own thread.
  std::chrono::nanoseconds thread_time() const;

  // Returns this shard's only object of a type, which the first call creates.
  template <class T>
  T& local() {
    static constexpr char kKey = 0;  // Its address stands for the type.
    for (const auto& [known, object] : locals_)
      if (known == &kKey) return *static_cast<T*>(object.get());
    return *static_cast<T*>(locals_.emplace_back(&kKey, std::make_shared<T>()).second.get());
  }

  // Calls `hook` at the end of this loop turn.  Several calls in one turn have the effect of one.
  void at_turn_end(TurnEnd& hook);

  // Removes a hook, in constant time.  Call it before the hook is destroyed.
  void forget(TurnEnd& hook);

 private:
  friend class YieldToLoop;
  using Pieces = boost::intrusive::list<YieldToLoop, boost::intrusive::constant_time_size<false>>;
  using TurnEnds =
      boost::intrusive::list<TurnEnd, boost::intrusive::member_hook<TurnEnd, TurnEnd::Link, &TurnEnd::queued_>,
                             boost::intrusive::constant_time_size<false>>;

  void loop();
  bool take_turn(std::optional<Instant::duration> sleep_max);
  void wait_for_events(std::optional<Instant::duration> sleep_max);
  bool has_work() const;
  std::size_t run_hooks();
  void wake_if_asleep();
  void wake_receivers();
  void serve_receivers();
  bool try_turn_for(Shard& other, Instant now);
  bool has_little_load(Instant now) const;
  void enter_thread();
  void leave_thread();
  void wait_in(YieldToLoop::Line line, YieldToLoop& piece) { pieces_[static_cast<std::size_t>(line)].push_back(piece); }
  bool do_one_piece();

  const ShardId id_;
  const std::string name_;
  const Clock& clock_;
  std::vector<std::pair<const void*, std::shared_ptr<void>>> locals_;
  SocketPoll sockets_;
  TimerWheel timers_;
  TaskGroup tasks_;
  Mailbox inbox_;
  alignas(64) std::atomic<bool> is_asleep_{false};  // The sender that resets it wakes the loop.
  alignas(64) std::atomic<bool> stopping_{false};
  LoopLoad load_;
  std::vector<Shard*> to_wake_;  // The shards that slept when this one sent them a message.
  TurnEnds turn_ends_;
  std::array<Pieces, YieldToLoop::kLines> pieces_;
  std::size_t last_line_ = 0;  // The queue in pieces_ that ran last.
  std::thread thread_;
  clockid_t thread_clock_ = CLOCK_THREAD_CPUTIME_ID;

  bool shares_threads_ = false;
  bool serves_receivers_ = false;  // In this turn.
  std::mutex running_;             // Held by the thread that runs this shard, if it shares threads.
  Instant sleeps_until_{};
  ShardMetrics* metrics_ = nullptr;  // These two keep thread_local pointers while no thread runs this shard.
  storage::OpenFiles* open_files_ = nullptr;

  static thread_local Shard* current_;
};

template <class T>
T Shard::run(Task<T> task) {
  struct Start final : Message {
    Shard* shard = nullptr;
    Task<T>* task = nullptr;
    Slot<T> result;
    static Task<void> drive(Start& start) { start.result.emplace(co_await *start.task); }
    void run() override { shard->tasks().spawn("main task", drive(*this)); }
  } start;
  start.shard = this;
  start.task = &task;
  send(start);
  for (bool is_busy = true; !start.result.has_value();)
    is_busy = run_turn(is_busy ? Instant::duration::zero() : Instant::duration::max());
  return start.result.take();
}

namespace detail {

// A call to another shard: runs as a task of that shard and returns the result to the caller.  The work is charged to
// the caller's CPU account.
template <class F, class R>
class RemoteCall final : public Message {
 public:
  RemoteCall(Shard& home, F& function) : home_(home), function_(function) {}

  bool await_ready() const noexcept { return false; }
  void await_suspend(std::coroutine_handle<> awaiter) {
    awaiter_ = awaiter;
    home_.send(*this);
  }
  R await_resume() {
    if constexpr (!std::is_void_v<R>) return result_.take();
  }

  void run() override {
    CpuAccount::enter(account_);
    if (has_run_) {
      awaiter_.resume();
    } else {
      home_.tasks().spawn("remote call", execute(*this));
    }
  }

 private:
  struct Nothing {};

  static Task<void> execute(RemoteCall& call) {
    if constexpr (std::is_void_v<R>) {
      co_await call.function_();
    } else {
      call.result_.emplace(co_await call.function_());
    }
    call.has_run_ = true;
    CpuAccount::flush();
    call.caller_.send(call);  // Waking the caller's shard is part of the call.
    CpuAccount::leave();
  }

  Shard& home_;
  Shard& caller_ = *Shard::current();
  F& function_;
  const CpuAccountPtr account_{CpuAccount::current()};
  std::coroutine_handle<> awaiter_;
  Slot<std::conditional_t<std::is_void_v<R>, Nothing, R>> result_;
  bool has_run_ = false;
};

}  // namespace detail

// Runs `function`, which returns a Task, on `home` and waits for its result.  Runs it directly if the caller is on
// `home`.
// `function` and everything that it captures live until the task has ended.
template <class F, class R = typename std::invoke_result_t<F&>::value_type>
Task<R> call(Shard& home, F function) {
  if (Shard::current() == &home) co_return co_await function();
  co_return co_await detail::RemoteCall<F, R>(home, function);
}

// Waits until `deadline` on the calling shard.
inline Task<void> sleep_until(Instant deadline) {
  Sleep sleep(Shard::current()->timers(), deadline);
  co_await sleep;
}

}  // namespace muir::server
