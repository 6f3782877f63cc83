#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "server/config/keys/endpoint.h"
#include "server/config/listeners/client_login.h"
#include "server/proxy/broker_addresses.h"
#include "server/transport/node_security.h"

namespace muir::server {

struct ListenerLink;

// The settings of one listener of a proxy: its upstream cluster, and its addresses for the brokers.
// Secret: never logged.
struct RouteSettings {
  // `keys` are those after `muir.proxy.` that apply to the listener.  `advertised` has a host.
  static ConfigResult<RouteSettings> read(const ConfigMap& keys, const Endpoint& listener, const Endpoint& advertised,
                                          bool has_tenants);

  Endpoint listener;
  BrokerAddresses addresses;

  std::vector<NodeAddress> bootstrap_servers;
  ConfigMap security_keys;           // The keys from which the next two members are read.
  NodeSecuritySettings security;     // Without the login.
  std::optional<ClientLogin> login;  // The proxy's own.
  bool passes_credentials = false;   // The client logs in at the broker.
  bool writes_proxy_header = false;
  std::size_t response_bytes_max = 0;
  std::chrono::milliseconds response_timeout{};
  std::string tenants_topic;                 // It records the owners of the names of tenants.  Empty: none.
  std::shared_ptr<const ListenerLink> link;  // Null without muir.proxy.link.name.
};

}  // namespace muir::server
