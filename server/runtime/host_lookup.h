#pragma once

#include <optional>
#include <string>
#include <vector>

#include <sys/socket.h>

namespace muir::server {

// Resolves host names and addresses as Java does.  All functions block for as long as the system's resolver takes,
// unless the host is numeric: never call them on a shard, see HostResolver.

// Returns whether `host` is an IPv4 or IPv6 address.  Does not block.
bool is_numeric_host(const std::string& host);

// Returns whether `host` is an address or resolves to one.
bool is_known_host(const std::string& host);

// Returns the addresses of `host` in Java's order: IPv4 before IPv6, otherwise as the resolver returns them.  Empty if
// the host is unknown.
std::vector<sockaddr_storage> addresses_of(const std::string& host);

// The same, but returns nothing if the resolver cannot tell now, usually because no name server has responded.
std::optional<std::vector<sockaddr_storage>> try_addresses_of(const std::string& host);

// Returns the first of addresses_of(), in the format of PeerAddress; empty if the host is unknown.
std::string address_of(const std::string& host);

// Returns the name that Kafka advertises for a listener on all interfaces: the canonical name of this machine, such as
// kafka1.example.com, by a reverse lookup of its address.  Returns the address itself if it has no name that resolves
// to it, and the plain host name if that does not resolve.
std::string canonical_host_name();

}  // namespace muir::server
