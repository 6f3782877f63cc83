#pragma once

#include "server/config/broker_config.h"
#include "server/process/migration/findings.h"

namespace muir::server::migration {

// Checks the options and files of the plug-in classes that are built in, and names each that the node would use.
// Contacts none of their servers.
void check_plugins(const BrokerConfig& config, Findings& findings);

}  // namespace muir::server::migration
