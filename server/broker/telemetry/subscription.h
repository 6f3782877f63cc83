#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "server/config/files/config_error.h"

namespace muir::server {

// What the patterns of a subscription select clients by: client_id, client_software_name and so on (KIP-714).
using ClientAttributes = std::map<std::string, std::string, std::less<>>;

// What one client is asked to push: the union of the subscriptions that match it.
struct ClientSubscription {
  std::vector<std::string> metrics;  // Prefixes of names, or only "*" for all.
  std::chrono::milliseconds interval{300'000};
  std::int32_t id = 0;  // Changes with the other fields, and is the same on all brokers.
};

// `subscriptions` are the settings of the resources of type CLIENT_METRICS.
ClientSubscription subscription_of(const ClientAttributes& client, const std::vector<ConfigMap>& subscriptions);

}  // namespace muir::server
