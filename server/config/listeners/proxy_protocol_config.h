#pragma once

#include <chrono>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "server/config/files/config_error.h"
#include "server/config/keys/config_value.h"
#include "server/config/keys/endpoint.h"
#include "server/config/listeners/ip_network.h"

namespace muir::server {

// The keys muir.proxy.protocol.*: on which listeners a header of the PROXY protocol is required, and who may send it.
struct ProxyProtocolConfig {
  // Fails if a network is malformed, or if a listener is not one of `endpoints`.
  static ConfigResult<ProxyProtocolConfig> read(const ConfigMap& keys, const std::vector<Endpoint>& endpoints);

  // `host` is the IP address of a socket's peer.
  bool trusts(std::string_view host) const;

  std::set<std::string, std::less<>> listeners;  // Upper case.
  std::vector<IpNetwork> trusted_networks;
  std::chrono::milliseconds timeout{};  // For the whole header.
};

}  // namespace muir::server
