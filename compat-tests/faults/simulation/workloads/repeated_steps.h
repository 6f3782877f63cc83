#pragma once

#include <functional>
#include <thread>
#include <vector>

#include "compat-tests/faults/simulation/workloads/workload.h"

namespace muir::simulation {

// Repeats steps, each on its own thread, until the context is stopping.  The destructor waits for that.
class RepeatedSteps {
 public:
  explicit RepeatedSteps(const WorkloadContext& context) : context_(context) {}
  ~RepeatedSteps() {
    for (std::thread& thread : threads_) thread.join();
  }

  // The thread sleeps for up to `pause_max` after each step.  `client` backs off after a step that returns false.
  void add(ClusterClient& client, Duration pause_max, std::function<bool()> step) {
    threads_.emplace_back([this, &client, pause_max, step = std::move(step)] {
      while (!context_.is_stopping) {
        if (!step()) client.back_off();
        std::this_thread::sleep_for(client.random().between(1ms, pause_max));
      }
    });
  }

 private:
  const WorkloadContext& context_;
  std::vector<std::thread> threads_;
};

}  // namespace muir::simulation
