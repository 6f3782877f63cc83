#pragma once

#include <string>

#include "server/config/broker_config.h"

namespace muir::server {

// Returns a digest of the settings that decide who may be connected to a listener, and as whom: the cluster, the
// listener's role, whether it has tenants, its trusted proxies, and the SASL settings with the users of PLAIN.  A
// change of them needs a restart, which ends all connections.  So an upgrade in place closes the connections of a
// listener whose digest has changed.  Every version must compute the same digest
// (server/process/upgrade/upgrade-state.md).
std::string admission_digest(const BrokerConfig& config, const std::string& cluster_id, const Endpoint& listener);

}  // namespace muir::server
