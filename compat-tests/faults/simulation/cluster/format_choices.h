#pragma once

#include <optional>
#include <string>
#include <vector>

namespace muir::simulation {

// The options of `muir format` that decide the first metadata of a cluster.
struct FormatChoices {
  std::optional<std::string> release_version;
  std::vector<std::string> features;
  std::vector<std::string> add_scram;
};

}  // namespace muir::simulation
