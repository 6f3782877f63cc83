#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace muir::simulation {

// Everything that decides one simulation.  Its text is SEED[/ORDER][:FAULT,...], as in "17/2:3,8".
struct Scenario {
  // Returns nothing if the text is malformed.
  static std::optional<Scenario> parse(std::string_view text);
  std::string to_string() const;

  std::uint64_t seed = 0;                  // Decides the cluster, the workloads and the faults.
  std::uint64_t order = 0;                 // With the seed, decides all delays, and thereby the order of events.
  std::optional<std::vector<int>> faults;  // The numbers of the faults that happen.  Absent: all.
};

}  // namespace muir::simulation
