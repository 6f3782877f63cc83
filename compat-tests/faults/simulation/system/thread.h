#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "compat-tests/faults/simulation/system/fiber.h"
#include "compat-tests/faults/simulation/system/scheduler.h"

namespace muir::simulation {

class Process;

// The thread that runs now.  Null in the scheduler's actions, and outside of the simulation.
extern Thread* current_thread;

// Threads that wait for the same event.
class WaitQueue {
 public:
  // Blocks the calling thread.  Returns false if the deadline came first.
  bool wait(Time deadline = kNever);
  // Lets this queue end the next block() of the calling thread, which may so wait in several queues.
  void enter();

  void wake_one();
  void wake_all();
  bool is_empty() const { return waiters_.empty(); }

 private:
  struct Waiter {
    Thread* thread;
    std::uint64_t wait;
  };

  std::vector<Waiter> waiters_;
};

// One thread of a simulated process.  Owner: its Process, which keeps it after its end.
class Thread {
 public:
  Thread(Process& process, std::function<void()> body);

  // Call these on the thread itself.  block() returns false if the deadline came before a wake-up.
  bool block(Time deadline);
  void at_exit(std::function<void()> destructor) { destructors_.push_back(std::move(destructor)); }

  // Blocks the calling thread until this one has ended.
  void join();
  // Ends the thread where it is.  If it is the calling thread, it ends at its next block().
  void kill();
  // Runs the thread until it blocks, if it is still in the wait with this number.  For the scheduler.
  void resume(std::uint64_t wait);

  Process& process() const { return process_; }
  // Returns a made-up CPU time, which grows with each wake-up.
  Duration cpu_time() const { return static_cast<std::int64_t>(wait_) * 5us; }

  std::string name = "main";

 private:
  friend class WaitQueue;

  void run(const std::function<void()>& body);
  bool is_in(std::uint64_t wait) const { return !has_ended_ && wait == wait_ && !is_woken_; }
  bool wake(std::uint64_t wait);
  void check_for_busy_loop();

  Process& process_;
  std::optional<Fiber> fiber_;
  std::vector<std::function<void()>> destructors_;
  WaitQueue joiners_;
  std::uint64_t wait_ = 0;  // The number of the present wait, or of the next one while the thread runs.
  bool is_woken_ = false;
  bool has_ended_ = false;
  Time last_check_{};
};

void sleep_for(Duration time);

// Lets other threads run first, now and then.  System calls do this, because a kernel may switch threads in them.
void allow_preemption();

}  // namespace muir::simulation
