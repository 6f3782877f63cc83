#pragma once

#include <optional>
#include <string>
#include <vector>

#include "server/config/broker_config.h"
#include "server/config/container/container_settings.h"
#include "server/config/container/variable_lines.h"
#include "server/config/files/settings_file.h"
#include "server/kraft/quorum/format/first_format.h"

namespace muir::server {

// The sources of a process's configuration.
struct ConfigurationSource {
  std::optional<std::string> file;
  std::vector<std::string> overrides;     // key=value; they override everything else.
  std::optional<std::string> env_config;  // The image whose environment variables are settings, or auto.

  // Returns whether the embedded default is used: there is neither a file nor variables.
  bool is_embedded() const { return !file && !env_config; }
};

struct LoadedConfiguration {
  BrokerConfig config;
  std::vector<std::string> file_warnings;  // Warnings about single keys are in `config`.

  // Set only with --env-config:
  VariableLines variables;  // To name the variables in warnings about keys.
  std::string env_config;   // The image whose variables were read, and why.
  NewCluster new_cluster;

  // Returns all warnings, one line each.
  std::vector<std::string> warnings() const;
};

// Reads the keys of all sources, and does not check them.  Blocking.
ConfigResult<ContainerSettings> read_settings(const ConfigurationSource& source);

// Loads and checks the configuration of a process.  Blocking.
ConfigResult<LoadedConfiguration> load_configuration(const ConfigurationSource& source);

// The same for a command that opens no listener.  A problem with logins or plug-ins is only a warning: the process may
// lack the environment of the service.
ConfigResult<LoadedConfiguration> load_configuration_without_listeners(const ConfigurationSource& source);

// Prints why a command failed, in one line on stderr.  Returns its exit code.
int fail(const std::string& why);

// Prints the warnings of a command, one line each on stderr.
void print_warnings(const std::vector<std::string>& warnings);

}  // namespace muir::server
