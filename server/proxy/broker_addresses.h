#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/proxy/node_ids.h"
#include "server/transport/node_address.h"
#include "wire/base/ids.h"

namespace muir::server {

// The addresses at which one listener of a proxy stands for the upstream brokers.  They follow from the configuration
// alone, so they are the same after a restart (ADR 111).  A value.
struct BrokerAddresses {
  enum class Routing : std::uint8_t { port, sni };

  Routing routing = Routing::port;
  std::string host;                   // In lower case.  `{node}` stands for the broker.
  std::uint16_t listener_port = 0;    // The bootstrap port, as it is bound,
  std::uint16_t advertised_port = 0;  // and as clients reach it.
  std::uint16_t first_port = 0;       // Routing::port: the bound port of the first of `ids`.
  NodeIds ids;
  bool has_tenants = false;  // `{node}` is the number by which tenants know a broker, instead of its id.

  // Returns the address that clients are told for a broker, or nothing if it has none.
  std::optional<NodeAddress> advertised(NodeId node) const;

  // Returns the broker that a client wants, by its port and SNI name: kNoNode for a bootstrap address, and nothing if
  // the address stands for no broker.  `tenant_host` is the `advertised.host` of the client's tenant, or empty.
  std::optional<NodeId> node_at(std::uint16_t port, std::string_view server_name, std::string_view tenant_host) const;

  // Returns the ports to listen on, the bootstrap port first.
  std::vector<std::uint16_t> ports() const;
};

}  // namespace muir::server
