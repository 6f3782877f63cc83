#pragma once

#include <cstdint>
#include <map>
#include <string>

#include <sys/types.h>

#include "compat-tests/faults/simulation/runner/scenario.h"
#include "wire/base/owned_fd.h"

namespace muir::simulation {

// The result of one simulation.
struct Verdict {
  bool has_passed() const { return rule.empty(); }

  Scenario scenario;
  std::string rule;  // The one that was violated.
  std::string details;
  std::string digest;
  std::string timeline;
  std::string log;
  double simulated_seconds = 0;
  double cpu_seconds = 0;
};

// Runs each simulation in a child process, so that it begins with the same state and may crash.
class Trials {
 public:
  void start(const Scenario& scenario);
  // Blocks until one of them has ended.
  Verdict take();
  std::size_t running() const { return children_.size(); }

 private:
  struct Child {
    Scenario scenario;
    OwnedFd report;
  };

  std::map<pid_t, Child> children_;
};

// Runs one simulation.  No other may be running.
Verdict try_scenario(const Scenario& scenario);

// Removes faults from a failed scenario as long as it violates the same rule, and returns the last failure.
Verdict shrink(Verdict failure);

}  // namespace muir::simulation
