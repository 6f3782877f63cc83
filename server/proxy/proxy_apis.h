#pragma once

#include <cstdint>
#include <vector>

#include "server/request/api_table.h"

namespace muir::server {

enum class ProxyClients : std::uint8_t {
  unchecked,   // The proxy has no authorizer.  They get every API that a broker can have.
  authorized,  // They get those whose requests the proxy can authorize.
  of_tenants,  // They get those of them that do not concern the whole cluster.
};

// Returns the APIs that a proxy serves to such clients, also in the versions that Kafka 4.0 has removed.
// ApiVersions tells each client those of them that its broker has.
std::vector<Api> proxy_apis(ProxyClients clients);

}  // namespace muir::server
