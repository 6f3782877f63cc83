#pragma once

#include <cstdint>
#include <forward_list>
#include <optional>
#include <string>

#include "server/proxy/broker_addresses.h"
#include "server/transport/remote_cluster.h"
#include "wire/codec/table.h"

namespace muir::server {

// Returns whether this version of a message has a field for the host of a node.
bool can_have_addresses(const wire::MessageTable& table, std::int16_t version);

// The outcome of rewrite_addresses().  The response has views of `hosts`.
struct RewrittenAddresses {
  bool is_changed = false;
  std::optional<NodeId> unlisted;  // A broker that was left out, because the proxy has no address for it.
  std::forward_list<std::string> hosts;
};

// Replaces every host and port of a node in a response by the proxy's, and tells `cluster` the original ones.  It goes
// by the kinds of the fields, so it covers every message.  A node without an address in the proxy is removed; a
// coordinator is then reported as not available.
RewrittenAddresses rewrite_addresses(const wire::MessageTable& table, std::int16_t version, void* response,
                                     const BrokerAddresses& addresses, RemoteCluster& cluster);

// Replaces the host of each member of a group in a response.  It is the address of the proxy in the cluster's network,
// which a tenant must not see.
void hide_client_hosts(const wire::MessageTable& table, std::int16_t version, void* response);

}  // namespace muir::server
