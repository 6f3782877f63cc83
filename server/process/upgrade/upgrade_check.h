#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "server/process/start/configuration_file.h"

// Before an upgrade in place, the broker runs the new program with its own arguments and `--check-upgrade`.  Both sides
// of that check are here.
namespace muir::server {

// Returns an error unless `program` can replace this process, which listens on `ports`.  `arguments` are those of this
// process, from its name on.  Blocks up to 30 s, or until a stop signal is pending.
ConfigResult<> ask_successor(const std::string& program, std::vector<std::string> arguments,
                             const std::vector<std::uint16_t>& ports);

// `muir broker --check-upgrade VERSION[,PORT...]`: checks the state version, the configuration, the log directories,
// the TLS and Kerberos files, and that the listeners can be bound once PORT... are free.  Returns the exit code.
int check_succession(const ConfigurationSource& source, const std::string& request);

}  // namespace muir::server
