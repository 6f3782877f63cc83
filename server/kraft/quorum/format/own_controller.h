#pragma once

#include "server/config/broker_config.h"

namespace muir::server {

// Returns whether `address` leads to a controller listener of this node: by its name, or because it resolves to an
// address of this machine and has the port of that listener.  Blocks while it looks up names.
bool is_own_controller(const BrokerConfig& config, const QuorumAddress& address);

}  // namespace muir::server
