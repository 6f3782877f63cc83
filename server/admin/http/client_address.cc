#include "server/admin/http/client_address.h"

#include <algorithm>

#include "server/config/files/config_text.h"
#include "server/runtime/printed_address.h"

namespace muir::server {
namespace {

// Some proxies add the port: 192.0.2.7:5000 or [2001:db8::7]:5000.
std::string_view without_port(std::string_view entry) {
  if (entry.starts_with('[')) return entry.substr(1, entry.find(']') - 1);
  return std::ranges::count(entry, ':') == 1 ? entry.substr(0, entry.find(':')) : entry;
}

}  // namespace

bool is_in(const std::vector<IpNetwork>& networks, std::string_view address) {
  const auto parsed = parse_ip_address(address.substr(0, address.find('%')));  // Without the zone of IPv6.
  return parsed && std::ranges::any_of(networks, [&parsed](const IpNetwork& one) { return one.contains(*parsed); });
}

void find_client_address(ReceivedRequest& received, const std::vector<IpNetwork>& proxies) {
  HttpRequest& request = received.request;
  request.is_peer_the_client = !received.is_forwarded;
  if (!is_in(proxies, request.peer)) return;
  for (std::string_view rest = received.forwarded_for;;) {
    const std::size_t comma = rest.rfind(',');
    const bool is_first = comma == std::string_view::npos;
    const auto address = parse_ip_address(without_port(trim(is_first ? rest : rest.substr(comma + 1))));
    request.is_peer_the_client = address.has_value();
    if (!address) return;
    request.peer = printed_address(*address);
    if (is_first || !is_in(proxies, request.peer)) return;
    rest = rest.substr(0, comma);
  }
}

}  // namespace muir::server
