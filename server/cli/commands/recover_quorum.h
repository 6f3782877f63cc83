#pragma once

#include "server/process/start/configuration_file.h"

namespace muir::server {

struct RecoverQuorumArguments {
  ConfigurationSource source;
  bool execute = false;
  bool truncate_damaged = false;
};

// Makes the controller of this stopped node the only one of its cluster.  Without `execute`, only says how far
// the node's metadata log goes, also that of a broker.
int recover_quorum(const RecoverQuorumArguments& arguments);

}  // namespace muir::server
