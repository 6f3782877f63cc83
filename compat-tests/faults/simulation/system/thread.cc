#include "compat-tests/faults/simulation/system/thread.h"

#include <fmt/format.h>

#include "compat-tests/faults/simulation/system/heap.h"
#include "compat-tests/faults/simulation/system/journal.h"
#include "compat-tests/faults/simulation/system/process.h"

namespace muir::simulation {
namespace {

// The workloads cause some hundred wake-ups a second.  A thread with far more retries without a pause.
constexpr std::uint64_t kBusyWakeUps = 20'000;
constexpr Duration kBusyPeriod = 4s;

}  // namespace

Thread* current_thread = nullptr;

void WaitQueue::enter() {
  std::erase_if(waiters_, [](const Waiter& waiter) { return !waiter.thread->is_in(waiter.wait); });
  waiters_.push_back({current_thread, current_thread->wait_});
}

bool WaitQueue::wait(Time deadline) {
  enter();
  return current_thread->block(deadline);
}

void WaitQueue::wake_one() {
  while (!waiters_.empty()) {
    std::swap(scheduler().random.pick(waiters_), waiters_.back());
    const Waiter waiter = waiters_.back();
    waiters_.pop_back();
    if (waiter.thread->wake(waiter.wait)) return;
  }
}

void WaitQueue::wake_all() {
  for (const Waiter& waiter : waiters_) waiter.thread->wake(waiter.wait);
  waiters_.clear();
}

Thread::Thread(Process& process, std::function<void()> body) : process_(process), last_check_(now()) {
  fiber_.emplace([this, body = std::move(body)] { run(body); });
  wake(wait_);
}

void Thread::run(const std::function<void()>& body) {
  {
    const HeapAccount account(&process_.heap_bytes);
    body();
    while (!destructors_.empty()) {
      const std::function<void()> destructor = std::move(destructors_.back());
      destructors_.pop_back();
      destructor();
    }
  }
  kill();
  block(kNever);
}

bool Thread::block(Time deadline) {
  const HeapAccount none(nullptr);
  if (deadline != kNever)
    scheduler().resume_at(std::max(deadline, now()) + scheduler().draw_wake_delay(), *this, wait_);
  fiber_->suspend();
  check_for_busy_loop();
  return std::exchange(is_woken_, false);
}

void Thread::check_for_busy_loop() {
  if (wait_ % kBusyWakeUps != 0) return;
  const Duration took = now() - std::exchange(last_check_, now());
  if (took < kBusyPeriod)
    violation("busy loop", fmt::format("thread {} of {} woke up {} times in {:.1f} s", name, process_.name(),
                                       kBusyWakeUps, in_seconds(took)));
}

bool Thread::wake(std::uint64_t wait) {
  if (!is_in(wait)) return false;
  is_woken_ = true;
  scheduler().resume_at(now() + scheduler().draw_wake_delay(), *this, wait);
  return true;
}

void Thread::resume(std::uint64_t wait) {
  if (has_ended_ || wait != wait_) return;
  if (process_.is_paused()) return process_.defer(*this, wait);
  if (wait_++ == 0) is_woken_ = false;
  current_thread = this;
  fiber_->resume();
  current_thread = nullptr;
  if (has_ended_) fiber_.reset();
}

void Thread::join() {
  while (!has_ended_) joiners_.wait();
}

void Thread::kill() {
  has_ended_ = true;
  joiners_.wake_all();
  if (this != current_thread) fiber_.reset();
}

void sleep_for(Duration time) { current_thread->block(now() + time); }

void allow_preemption() {
  const std::size_t chance = current_thread->process().preemption_percent;
  if (chance > 0 && scheduler().random.percent(chance)) sleep_for({});
}

}  // namespace muir::simulation
