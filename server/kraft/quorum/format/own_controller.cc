#include "server/kraft/quorum/format/own_controller.h"

#include <algorithm>
#include <array>
#include <set>
#include <string>

#include <arpa/inet.h>
#include <ifaddrs.h>

#include "server/config/files/config_text.h"
#include "server/runtime/host_lookup.h"

namespace muir::server {
namespace {

using Addresses = std::set<std::string>;

void add_address(const sockaddr* address, Addresses& to) {
  if (address == nullptr || (address->sa_family != AF_INET && address->sa_family != AF_INET6)) return;
  const void* bytes = &reinterpret_cast<const sockaddr_in*>(address)->sin_addr;
  if (address->sa_family == AF_INET6) bytes = &reinterpret_cast<const sockaddr_in6*>(address)->sin6_addr;
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (::inet_ntop(address->sa_family, bytes, text.data(), text.size()) != nullptr) to.insert(text.data());
}

Addresses resolve(const std::string& host) {
  Addresses found;
  for (const sockaddr_storage& address : addresses_of(host))
    add_address(reinterpret_cast<const sockaddr*>(&address), found);
  return found;
}

Addresses addresses_of_interfaces() {
  Addresses found;
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) return found;
  for (const ifaddrs* one = first; one != nullptr; one = one->ifa_next) add_address(one->ifa_addr, found);
  ::freeifaddrs(first);
  return found;
}

bool is_loopback(const std::string& address) { return address.starts_with("127.") || address == "::1"; }

bool is_every_interface(const std::string& host) { return host.empty() || host == "0.0.0.0" || host == "::"; }

// Nodes on one machine may have the same port at different addresses.  But the files of single nodes often have
// `localhost` in one place and the name of the machine in the other.
bool leads_to(const std::string& host, const Endpoint& listener) {
  const Addresses named = resolve(host);
  const Addresses local = addresses_of_interfaces();
  const Addresses bound = is_every_interface(listener.host) ? Addresses() : resolve(listener.host);
  const auto is_local = [&local](const std::string& one) { return is_loopback(one) || local.contains(one); };
  if (named.empty() || !std::ranges::all_of(named, is_local)) return false;
  return bound.empty() || std::ranges::any_of(named, [&bound](const std::string& one) {
           return bound.contains(one) || is_loopback(one) != is_loopback(*bound.begin());
         });
}

}  // namespace

bool is_own_controller(const BrokerConfig& config, const QuorumAddress& address) {
  const auto has_name = [&address](const Endpoint& own) {
    return own.port == address.port && to_lower(own.host) == to_lower(address.host);
  };
  if (std::ranges::any_of(config.advertised_controller_listeners, has_name)) return true;
  return std::ranges::any_of(config.controller_listeners, [&](const Endpoint& own) {
    return has_name(own) || (own.port == address.port && leads_to(address.host, own));
  });
}

}  // namespace muir::server
