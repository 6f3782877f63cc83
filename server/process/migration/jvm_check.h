#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/config/broker_config.h"
#include "server/process/migration/findings.h"
#include "server/process/start/configuration_file.h"

namespace muir::server::migration {

// The process that has locked a log directory.
struct RunningNode {
  std::optional<std::int32_t> pid;  // Not known for Muir, and for a process in another PID namespace.
};

// Returns nothing if no process uses the directories.  Takes no lock.
std::optional<RunningNode> find_running_node(const BrokerConfig& config);

// Reports what the Java node gets from outside its file: options of the JVM in the environment of this process and on
// the command line of `running`, and --override there.
void check_jvm(const ConfigurationSource& source, const BrokerConfig& config, const std::optional<RunningNode>& running,
               Findings& findings);

}  // namespace muir::server::migration
