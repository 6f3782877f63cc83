#include "server/transport/proxy_header.h"

#include <algorithm>
#include <charconv>
#include <cstring>
#include <string_view>
#include <vector>

#include <arpa/inet.h>
#include <fmt/format.h>

#include "server/config/listeners/ip_network.h"
#include "server/runtime/printed_address.h"

namespace muir::server {
namespace {

using Parsed = BasicResult<std::optional<ProxyHeader>, std::string>;

constexpr std::string_view kLineStart = "PROXY ";
constexpr std::string_view kLineEnd = "\r\n";
constexpr std::size_t kLineBytesMax = 107;

// Version 2: the signature, a byte of version and command, a byte of family and transport, and the size of the rest.
// The rest begins with the addresses of client and server, followed by their ports.
constexpr std::string_view kSignature{"\r\n\r\n\0\r\nQUIT\n", 12};
constexpr std::size_t kFixedBytes = kSignature.size() + 4;
constexpr std::uint8_t kLocalCommand = 0x20, kProxyCommand = 0x21;
constexpr std::uint8_t kUnspecified = 0x00, kTcpOverIpv4 = 0x11, kTcpOverIpv6 = 0x21;
constexpr std::size_t kIpv4Bytes = 4, kIpv6Bytes = 16, kPortBytes = 2;

Parsed incomplete() { return std::optional<ProxyHeader>(); }
Parsed complete(std::size_t size, std::optional<PeerAddress> client = {}) {
  return std::optional(ProxyHeader{size, std::move(client)});
}

bool may_begin_with(std::string_view text, std::string_view start) {
  return text.starts_with(start) || start.starts_with(text);
}

std::vector<std::string_view> words_of(std::string_view line) {
  std::vector<std::string_view> words;
  for (std::size_t begin = 0; begin <= line.size();) {
    const std::size_t end = std::min(line.find(' ', begin), line.size());
    words.push_back(line.substr(begin, end - begin));
    begin = end + 1;
  }
  return words;
}

std::optional<PeerAddress> parse_peer(std::string_view host, std::string_view port, bool is_ipv6) {
  const auto address = parse_ip_address(host);
  if (!address || (host.find(':') != std::string_view::npos) != is_ipv6) return std::nullopt;
  PeerAddress peer{printed_address(*address)};
  const auto [end, error] = std::from_chars(port.data(), port.data() + port.size(), peer.port);
  const bool has_leading_zero = port.size() > 1 && port.front() == '0';
  if (error != std::errc{} || end != port.data() + port.size() || has_leading_zero) return std::nullopt;
  return peer;
}

// PROXY TCP4 192.0.2.1 192.0.2.2 56324 9092
Parsed parse_version_1(std::string_view text) {
  const std::size_t end = text.substr(0, kLineBytesMax).find(kLineEnd);
  if (end == std::string_view::npos && text.size() < kLineBytesMax) return incomplete();
  if (end == std::string_view::npos) return fmt::format("the line is longer than {} bytes", kLineBytesMax);
  const auto words = words_of(text.substr(kLineStart.size(), end - kLineStart.size()));
  if (words[0] == "UNKNOWN") return complete(end + kLineEnd.size());
  if (words[0] != "TCP4" && words[0] != "TCP6") return std::string("the protocol is not TCP4, TCP6 or UNKNOWN");
  if (words.size() != 5) return std::string("the line does not have two addresses and two ports");
  const bool is_ipv6 = words[0] == "TCP6";
  auto client = parse_peer(words[1], words[3], is_ipv6);
  if (!client || !parse_peer(words[2], words[4], is_ipv6)) return std::string("an address or a port is not valid");
  return complete(end + kLineEnd.size(), std::move(client));
}

std::string printed_host(ByteView bytes) {
  in6_addr address{};
  address.s6_addr[10] = address.s6_addr[11] = 0xff;  // The IPv6 notation of IPv4 addresses.
  std::memcpy(address.s6_addr + kIpv6Bytes - bytes.size(), bytes.data(), bytes.size());
  return printed_address(address);
}

Parsed parse_version_2(ByteView bytes) {
  if (bytes.size() < kFixedBytes) return incomplete();
  const auto command = std::to_integer<std::uint8_t>(bytes[kSignature.size()]);
  const auto protocol = std::to_integer<std::uint8_t>(bytes[kSignature.size() + 1]);
  const std::size_t size = kFixedBytes + load_big_endian<std::uint16_t>(bytes.data() + kSignature.size() + 2);
  if (command != kLocalCommand && command != kProxyCommand) return std::string("the version or command is unknown");
  if (size > ProxyHeader::kBytesMax) return fmt::format("the header is larger than {} bytes", ProxyHeader::kBytesMax);
  if (bytes.size() < size) return incomplete();
  if (command == kLocalCommand) return complete(size);
  // The families up to 3 are none, IPv4, IPv6 and Unix; the transports up to 2 are none, streams and datagrams.
  if (protocol >> 4 > 3 || (protocol & 0xf) > 2) return std::string("the address family or transport is unknown");
  if (protocol != kTcpOverIpv4 && protocol != kTcpOverIpv6) return complete(size);
  const std::size_t host_bytes = protocol == kTcpOverIpv4 ? kIpv4Bytes : kIpv6Bytes;
  if (size < kFixedBytes + 2 * (host_bytes + kPortBytes))
    return std::string("the header is too short for its addresses");
  const auto port = load_big_endian<std::uint16_t>(bytes.data() + kFixedBytes + 2 * host_bytes);
  return complete(size, PeerAddress{printed_host(bytes.subspan(kFixedBytes, host_bytes)), port});
}

void append_number(OwnedBytes& bytes, std::size_t number) {
  bytes.push_back(static_cast<std::byte>(number >> 8));
  bytes.push_back(static_cast<std::byte>(number & 0xff));
}

OwnedBytes fixed_part(std::uint8_t command, std::uint8_t protocol, std::size_t rest_bytes) {
  const ByteView signature = as_bytes(kSignature);
  OwnedBytes bytes(signature.begin(), signature.end());
  bytes.push_back(std::byte{command});
  bytes.push_back(std::byte{protocol});
  append_number(bytes, rest_bytes);
  return bytes;
}

}  // namespace

Parsed parse_proxy_header(ByteView bytes) {
  const std::string_view text = as_text(bytes);
  if (may_begin_with(text, kSignature)) return parse_version_2(bytes);
  if (may_begin_with(text, kLineStart)) return parse_version_1(text);
  return std::string("the connection does not begin with a header of the PROXY protocol");
}

OwnedBytes encode_proxy_header(const PeerAddress& client, const PeerAddress& server) {
  const auto from = parse_ip_address(client.host), to = parse_ip_address(server.host);
  if (!from || !to) return fixed_part(kLocalCommand, kUnspecified, 0);
  const bool is_ipv4 = IN6_IS_ADDR_V4MAPPED(&*from) && IN6_IS_ADDR_V4MAPPED(&*to);
  const std::size_t host_bytes = is_ipv4 ? kIpv4Bytes : kIpv6Bytes;
  OwnedBytes bytes = fixed_part(kProxyCommand, is_ipv4 ? kTcpOverIpv4 : kTcpOverIpv6, 2 * (host_bytes + kPortBytes));
  for (const in6_addr& address : {*from, *to}) {
    const ByteView host = std::as_bytes(std::span(address.s6_addr)).last(host_bytes);
    bytes.insert(bytes.end(), host.begin(), host.end());
  }
  append_number(bytes, client.port);
  append_number(bytes, server.port);
  return bytes;
}

}  // namespace muir::server
