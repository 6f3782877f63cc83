#pragma once

#include <ctime>
#include <optional>

namespace muir::server {

// Lets the kernel end the time slice of the calling thread between its ticks.  The kernel otherwise compares threads
// only at a tick or a wake-up, so a shard that is ready may wait 4 ms or longer for a thread that computes.  The
// shares of CPU time stay the same.
//
// While it runs, the thread gets SIGURG every 0.3 ms, so it must not call functions that a signal interrupts.
// Does nothing if the kernel refuses a timer.  Owner: one thread.
class PreemptionTimer {
 public:
  PreemptionTimer();
  PreemptionTimer(const PreemptionTimer&) = delete;
  PreemptionTimer& operator=(const PreemptionTimer&) = delete;
  ~PreemptionTimer();

  void start();
  void stop();

 private:
  std::optional<timer_t> timer_;
};

}  // namespace muir::server
