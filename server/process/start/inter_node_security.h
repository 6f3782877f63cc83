#pragma once

#include <memory>
#include <string>

#include "server/config/broker_config.h"
#include "server/transport/node_security.h"

namespace muir::server {

// How this node connects to the controllers, or to other brokers.
struct NodeRoute {
  std::string listener;
  std::string mechanism;   // The SASL mechanism, if the listener uses SASL.
  bool is_needed = false;  // The node does not start if it cannot use the route.
};

// `needs_others`: the node is not the only voter of the metadata quorum.
NodeRoute route_to_controllers(const BrokerConfig& config, bool needs_others);
NodeRoute route_to_brokers(const BrokerConfig& config, bool needs_others);

// Fails if the route needs a plug-in of Cyrus SASL that is not installed.  The error names the package.
ConfigResult<> check_sasl_plugin(const BrokerConfig& config, const NodeRoute& route);

// Loads the TLS and SASL settings of a route, which are those of its listener.  Blocking.
ConfigResult<std::shared_ptr<const NodeSecurity>> load_inter_node_security(const BrokerConfig& config,
                                                                           const NodeRoute& route);

// Returns `file` with the settings of `dynamic` that say how this broker authenticates to other brokers.  Returns
// nothing if there are none, or if they are not usable.  Blocks.
std::optional<BrokerConfig> with_dynamic_login(const BrokerConfig& file, const BrokerConfig& dynamic);

}  // namespace muir::server
