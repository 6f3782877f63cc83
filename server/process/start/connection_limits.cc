#include "server/process/start/connection_limits.h"

#include <utility>

#include "server/config/listener_values.h"
#include "server/runtime/host_lookup.h"

namespace muir::server {

void ConnectionLimitsReader::look_up(const BrokerConfig& config) {
  const auto known = std::exchange(addresses_, {});
  overrides_ = config.max_connections_per_ip_overrides;
  unknown_hosts_.clear();
  for (const auto& [host, limit] : overrides_) {
    std::string address = address_of(host);
    if (const auto before = known.find(host); address.empty() && before != known.end()) address = before->second;
    if (address.empty())
      unknown_hosts_.push_back(host);
    else
      addresses_[host] = std::move(address);
  }
}

ConnectionLimits ConnectionLimitsReader::limits_of(const BrokerConfig& config) {
  if (needs_look_up(config)) look_up(config);
  ConnectionLimits limits;
  limits.connections_max = config.max_connections;
  limits.connections_per_ip_max = config.max_connections_per_ip;
  limits.creation_rate_max = config.max_connection_creation_rate;
  for (const auto& [host, address] : addresses_) limits.per_ip_overrides[address] = overrides_.at(host);
  for (const Endpoint& listener : config.listeners) {
    const std::string& name = listener.listener_name;
    const auto own_max = config.max_connections_of_listener.find(name);
    limits.of_listener[name] = {.connections_max = own_max == config.max_connections_of_listener.end()
                                                       ? config.max_connections
                                                       : own_max->second,
                                .creation_rate_max = listener_int32(config, name, "max.connection.creation.rate")};
  }
  return limits;
}

}  // namespace muir::server
