#pragma once

#include "server/process/start/configuration_file.h"

namespace muir::server {

// `muir config --env-config IMAGE [FILE]`: prints the settings from environment variables, merged over those of FILE,
// as a server.properties for `muir broker`.  The output contains passwords.  Returns the exit code.
int print_settings(const ConfigurationSource& source);

// Prints the keys that this value of muir.tiered.url stands for.  Returns the exit code.
int print_tiered_keys(const std::string& url);

}  // namespace muir::server
