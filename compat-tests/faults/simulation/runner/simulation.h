#pragma once

#include <vector>

#include "compat-tests/faults/simulation/runner/scenario.h"

namespace muir::simulation {

// Runs a cluster, its applications and its faults, heals it, and checks it.  Returns unless there is a violation().
// A process can call it once.
void simulate(const Scenario& scenario);

// Returns the numbers of the faults that happen in a scenario.
std::vector<int> fault_numbers(const Scenario& scenario);

}  // namespace muir::simulation
