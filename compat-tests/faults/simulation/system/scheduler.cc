#include "compat-tests/faults/simulation/system/scheduler.h"

#include <algorithm>
#include <utility>

#include "compat-tests/faults/simulation/system/journal.h"
#include "compat-tests/faults/simulation/system/thread.h"

namespace muir::simulation {

Scheduler& scheduler() {
  static Scheduler instance;
  return instance;
}

void Scheduler::run() {
  while (!is_stopped_ && !events_.empty()) {
    std::pop_heap(events_.begin(), events_.end(), std::greater<>());
    const Event event = events_.back();
    events_.pop_back();
    now_ = event.time;
    add_to_digest(event.sequence ^ static_cast<std::uint64_t>(now_.count()));
    if (event.thread != nullptr) {
      event.thread->resume(event.number);
    } else {
      run_action(event.number);
    }
  }
}

void Scheduler::run_action(std::size_t index) {
  const std::function<void()> action = std::exchange(actions_[index], nullptr);
  free_actions_.push_back(index);
  action();
}

void Scheduler::after(Duration delay, std::function<void()> action) {
  if (free_actions_.empty()) {
    free_actions_.push_back(actions_.size());
    actions_.emplace_back();
  }
  actions_[free_actions_.back()] = std::move(action);
  add(now_ + delay, nullptr, free_actions_.back());
  free_actions_.pop_back();
}

void Scheduler::resume_at(Time time, Thread& thread, std::uint64_t wait) { add(time, &thread, wait); }

void Scheduler::add(Time time, Thread* thread, std::uint64_t number) {
  events_.push_back({std::max(time, now_), ++event_count_, thread, number});
  std::push_heap(events_.begin(), events_.end(), std::greater<>());
}

Duration Scheduler::draw_wake_delay() {
  const int factor = random.percent(1) ? 20 : 1;
  return factor * random.between(1us, wake_delay_max);
}

}  // namespace muir::simulation
