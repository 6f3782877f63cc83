#pragma once

#include <vector>

#include "compat-tests/faults/simulation/faults/fault.h"

namespace muir::simulation {

// The faults of one seed.  Each has its own random numbers, so leaving one out does not change the others.
struct Schedule {
  struct Entry {
    int number;
    Duration after;  // From the beginning of the schedule.
    FaultKind kind;
    Random random;
  };

  // Chooses a few kinds of fault, and draws only from these.  That tries their combinations more often than one mix
  // of all kinds would.  Some of the `special` kinds are always among them.
  static Schedule draw(Random random, const std::vector<FaultKind>& special);

  // The same with about three times as many faults, which are shorter.
  static Schedule draw_dense(Random random, const std::vector<FaultKind>& special);

  // The same with losses of files and mistakes of the operator in place of every second fault.
  static Schedule draw_free(Random random, const std::vector<FaultKind>& special);

  // Returns when all faults have ended.
  void run(Cluster& cluster) const;

  std::vector<Entry> entries;
  Duration length{};
  bool has_long_faults = false;  // They are few, and outlast the time bounds.
  bool has_short_faults = false;
};

}  // namespace muir::simulation
