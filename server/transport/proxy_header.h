#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "server/transport/transport.h"
#include "wire/base/bytes.h"
#include "wire/base/result.h"

namespace muir::server {

// The header of HAProxy's PROXY protocol, with which a load balancer or a proxy begins a connection to name the client
// behind it.  Version 1 is a line of text, version 2 is binary.
struct ProxyHeader {
  // Version 2 allows 64 KiB of extensions.  Load balancers send some hundred bytes.
  static constexpr std::size_t kBytesMax = 4096;

  std::size_t size = 0;  // The bytes after these belong to the client.
  // Empty if the sender speaks for itself, as in a health check, or if its client does not use TCP over IPv4 or IPv6.
  std::optional<PeerAddress> client;
};

// Parses the first bytes of a connection.  Returns nothing if they are the beginning of a header, which is never the
// case for kBytesMax bytes or more.  Skips the extensions of version 2.  The error is a reason for the log, and quotes
// none of the bytes.
BasicResult<std::optional<ProxyHeader>, std::string> parse_proxy_header(ByteView bytes);

// Returns a header of version 2 for a connection from `client` to `server`.  If only one of the hosts is an IPv4
// address, it is written in IPv6 notation.  If one is no IP address at all, the header names no client.
OwnedBytes encode_proxy_header(const PeerAddress& client, const PeerAddress& server);

}  // namespace muir::server
