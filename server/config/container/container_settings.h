#pragma once

#include <optional>
#include <string>
#include <vector>

#include "server/config/container/container_files.h"
#include "server/config/container/variable_lines.h"
#include "server/config/files/settings_file.h"

namespace muir::server {

// The settings of a broker in a container, from its environment variables and a mounted server.properties.
struct ContainerSettings {
  GivenSettings given;
  VariableLines variables;                         // What has made the keys, to name it in messages about them.
  std::string origin;                              // Whose variables they are and why, for the log.
  std::optional<std::string> cluster_id;           // For the first format.
  std::vector<std::string> add_scram;              // The same, as `muir format --add-scram` takes them.
  std::optional<std::string> initial_controllers;  // The same, for --initial-controllers.
  std::optional<std::string> default_cluster_id;   // The id that the image uses without a variable.
  bool has_default_quorum = false;  // The settings are those for a single node, and no override is about the quorum.
};

// Reads the variables of the image that `family` names: apache, confluent, bitnami, or auto.  `file` takes the place of
// the server.properties that this image looks for.  Overrides (key=value) outweigh both.  Blocking.  A variable without
// effect is named in a warning, one with a bad value in the error.
ConfigResult<ContainerSettings> read_container_settings(const std::string& family, const Environment& environment,
                                                        const ContainerFiles& files,
                                                        const std::optional<std::string>& file = {},
                                                        const std::vector<std::string>& overrides = {});

// Returns whether one of `overrides` (key=value) says who the controllers are.
bool overrides_quorum(const std::vector<std::string>& overrides);

// The environment of this process.
Environment process_environment();

}  // namespace muir::server
