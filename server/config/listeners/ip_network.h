#pragma once

#include <optional>
#include <string_view>

#include <netinet/in.h>

namespace muir::server {

// Parses an IPv4 or IPv6 address, and looks up no name.  Returns an IPv4 address in IPv6 notation: ::ffff:10.0.0.1.
std::optional<in6_addr> parse_ip_address(std::string_view text);

// A range of IP addresses that have the same first bits.
class IpNetwork {
 public:
  // Parses `10.0.0.0/8`, `fd00::/8`, or a single address.
  static std::optional<IpNetwork> parse(std::string_view text);

  // An IPv4 address is in IPv4 networks only, and an IPv6 address in IPv6 networks.
  bool contains(const in6_addr& address) const;
  bool overlaps(const IpNetwork& other) const { return contains(other.address_) || other.contains(address_); }

 private:
  IpNetwork(const in6_addr& address, unsigned prefix_bits) : address_(address), prefix_bits_(prefix_bits) {}

  in6_addr address_;
  unsigned prefix_bits_;  // Counted in IPv6 notation.
};

}  // namespace muir::server
