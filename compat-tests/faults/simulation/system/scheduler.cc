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
  while (!is_stopped_ && !(near_events_.empty() && far_events_.empty())) {
    const bool is_far = near_events_.empty() || (!far_events_.empty() && near_events_.top() > far_events_.top());
    Events& events = is_far ? far_events_ : near_events_;
    const Event event = events.top();
    events.pop();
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
  Events& events = time < now_ + kNearEventDelay ? near_events_ : far_events_;
  events.push({std::max(time, now_), ++event_count_, thread, number});
}

Duration Scheduler::draw_wake_delay() {
  const int factor = random.percent(1) ? 20 : 1;
  return factor * random.between(1us, wake_delay_max);
}

}  // namespace muir::simulation
