#pragma once

#include <cstdint>
#include <functional>
#include <queue>
#include <vector>

#include "compat-tests/faults/simulation/system/random.h"

namespace muir::simulation {

using namespace std::chrono_literals;

// A point in simulated time, as the time since the simulation began.
using Time = Duration;
inline constexpr Time kNever = Time::max();

class Thread;

// The simulated time and its events.  Time passes only between two events.
class Scheduler {
 public:
  // Runs events until stop() is called or none is left.
  void run();
  void stop() { is_stopped_ = true; }

  // Calls `action` outside of all threads.  It must not block.
  void after(Duration delay, std::function<void()> action);
  // Resumes `thread`, unless its wait with this number has ended by then.
  void resume_at(Time time, Thread& thread, std::uint64_t wait);

  // Returns how long a thread that becomes ready waits for a processor.  These delays decide the order of the threads.
  Duration draw_wake_delay();

  Time now() const { return now_; }
  std::uint64_t event_count() const { return event_count_; }

  Random random{0};                 // For the simulated system itself.
  Duration wake_delay_max = 100us;  // One wake-up in a hundred takes up to 20 times as long.

 private:
  struct Event {
    Time time;
    std::uint64_t sequence = 0;
    Thread* thread = nullptr;
    std::uint64_t number = 0;  // The thread's wait, or else an index into actions_.

    bool operator>(const Event& other) const {
      return time != other.time ? time > other.time : sequence > other.sequence;
    }
  };

  using Events = std::priority_queue<Event, std::vector<Event>, std::greater<>>;
  static constexpr Duration kNearEventDelay = 10ms;

  void add(Time time, Thread* thread, std::uint64_t number);
  void run_action(std::size_t index);

  Events near_events_;  // Most events pass through this small queue.
  Events far_events_;   // Thousands of time-outs wait here.
  std::vector<std::function<void()>> actions_;
  std::vector<std::size_t> free_actions_;
  Time now_{};
  std::uint64_t event_count_ = 0;
  bool is_stopped_ = false;
};

// A program runs one simulation.  Its state is global, because the functions of the C library have to find it.
Scheduler& scheduler();
inline Time now() { return scheduler().now(); }

inline double in_seconds(Duration time) { return std::chrono::duration<double>(time).count(); }

}  // namespace muir::simulation
