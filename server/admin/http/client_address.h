#pragma once

#include <string_view>
#include <vector>

#include "server/admin/http/http_parsing.h"
#include "server/config/listeners/ip_network.h"

namespace muir::server {

// Returns whether `address` is an IP address in one of the networks.
bool is_in(const std::vector<IpNetwork>& networks, std::string_view address);

// Replaces the peer of a request from one of `proxies` by the client that X-Forwarded-For names, and sets whether the
// peer is the client.  The entries before the last one that is no such proxy are the client's own text.
void find_client_address(ReceivedRequest& received, const std::vector<IpNetwork>& proxies);

}  // namespace muir::server
