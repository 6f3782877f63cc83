#pragma once

#include <optional>
#include <string>
#include <vector>

#include "server/process/start/configuration_file.h"

namespace muir::server {

// The arguments of `muir format`, which are those of `kafka-storage format`.
struct FormatArguments {
  ConfigurationSource source;
  std::string cluster_id;
  bool standalone = false;
  bool no_initial_controllers = false;
  bool ignore_formatted = false;
  std::optional<std::string> release_version;
  std::optional<std::string> initial_controllers;
  std::vector<std::string> features;  // name=level
  std::vector<std::string> add_scram;
};

// Formats the log directories of a configuration.  Exit code and output are those of `kafka-storage format`.
int run_format(const FormatArguments& arguments);

}  // namespace muir::server
