#pragma once

#include <optional>
#include <string>

#include "server/config/broker_config.h"
#include "server/process/migration/findings.h"
#include "server/process/start/configuration_file.h"

namespace muir::server::migration {

// The configuration of a node without the parts that stop its start, so that the later checks can run.
struct UsableSettings {
  BrokerConfig config;
  std::string inter_broker_mechanism;  // As the file has it.  `config` has another one if that is refused.
};

// Finds everything that load_configuration() refuses, and the keys without effect.  Returns nothing if the rest of the
// settings is no configuration either.  `source` has a file or variables.
std::optional<UsableSettings> check_settings(const ConfigurationSource& source, Findings& findings);

// Reports those of `keys` that have no effect.  `origin` follows each subject, to tell dynamic settings from the file.
void check_effects(const BrokerConfig& config, const ConfigMap& keys, const std::string& origin, Findings& findings);

// Returns the subject of findings about the settings as a whole.
std::string subject_of(const ConfigurationSource& source);

// Returns whether a value contains a variable of a config provider, such as ${env:PASSWORD}.
bool has_variable(const std::string& value);

}  // namespace muir::server::migration
