#include "server/config/listeners/ip_network.h"

#include <string>

#include <arpa/inet.h>

#include "wire/base/java_integer.h"

namespace muir::server {
namespace {

constexpr unsigned kIpv4Bits = 32, kIpv6Bits = 128;

bool is_ipv6_notation(std::string_view text) { return text.find(':') != std::string_view::npos; }
bool is_ipv4(const in6_addr& address) { return IN6_IS_ADDR_V4MAPPED(&address); }
bool bit_of(const in6_addr& address, unsigned bit) { return (address.s6_addr[bit / 8] & (0x80 >> bit % 8)) != 0; }

}  // namespace

std::optional<in6_addr> parse_ip_address(std::string_view text) {
  if (text.find('\0') != std::string_view::npos) return std::nullopt;
  const std::string in_ipv6 = std::string(is_ipv6_notation(text) ? "" : "::ffff:").append(text);
  in6_addr address{};
  const bool has_form = is_ipv6_notation(text) || text.find('.') != std::string_view::npos;
  if (!has_form || ::inet_pton(AF_INET6, in_ipv6.c_str(), &address) != 1) return std::nullopt;
  return address;
}

std::optional<IpNetwork> IpNetwork::parse(std::string_view text) {
  const std::size_t slash = text.find('/');
  const auto address = parse_ip_address(text.substr(0, slash));
  if (!address) return std::nullopt;
  if (slash == std::string_view::npos) return IpNetwork(*address, kIpv6Bits);
  const unsigned bits_max = is_ipv6_notation(text) ? kIpv6Bits : kIpv4Bits;
  const auto bits = parse_number<unsigned>(text.substr(slash + 1));
  if (!bits || *bits > bits_max) return std::nullopt;
  return IpNetwork(*address, kIpv6Bits - bits_max + *bits);
}

bool IpNetwork::contains(const in6_addr& address) const {
  for (unsigned bit = 0; bit < prefix_bits_; ++bit)
    if (bit_of(address, bit) != bit_of(address_, bit)) return false;
  return is_ipv4(address) == is_ipv4(address_);
}

}  // namespace muir::server
