#pragma once

#include "server/process/configuration_file.h"

namespace muir::server {

// `muir config --env-config IMAGE [FILE]`: prints the settings from environment variables, merged over those of FILE,
// as a server.properties for `muir broker`.  The output contains passwords.  Returns the exit code.
int print_settings(const ConfigurationSource& source);

}  // namespace muir::server
