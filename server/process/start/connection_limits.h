#pragma once

#include <map>
#include <string>
#include <vector>

#include "server/config/broker_config.h"
#include "server/net/connection_quota.h"

namespace muir::server {

// Derives the connection limits of the NetServer from the broker's settings.  Remembers the addresses of the hosts in
// max.connections.per.ip.overrides: a host keeps its limit while its name temporarily does not resolve.
// Owner: the ListenerSet; one call at a time.
class ConnectionLimitsReader {
 public:
  // Returns whether limits_of() has to look up a host, which blocks.
  bool needs_look_up(const BrokerConfig& config) const { return config.max_connections_per_ip_overrides != overrides_; }

  // Looks up the hosts if the overrides have changed since the last call; a running node calls it on a Pool then.
  ConnectionLimits limits_of(const BrokerConfig& config);

  // Returns the hosts of the last call that did not resolve.  They have no limit of their own.
  const std::vector<std::string>& unknown_hosts() const { return unknown_hosts_; }

 private:
  void look_up(const BrokerConfig& config);

  std::map<std::string, std::int32_t, std::less<>> overrides_;
  std::map<std::string, std::string> addresses_;  // By host.
  std::vector<std::string> unknown_hosts_;
};

}  // namespace muir::server
