#include "server/runtime/host_lookup.h"

#include <algorithm>
#include <cstring>
#include <memory>

#include <netdb.h>
#include <netinet/in.h>
#include <unistd.h>

#include "server/runtime/printed_address.h"

namespace muir::server {
namespace {

struct FreeAddresses {
  void operator()(addrinfo* list) const { ::freeaddrinfo(list); }
};

std::unique_ptr<addrinfo, FreeAddresses> look_up(const std::string& host, int flags, int* failure = nullptr) {
  addrinfo hints{};
  hints.ai_flags = flags;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const int error = ::getaddrinfo(host.c_str(), nullptr, &hints, &found);
  if (failure != nullptr) *failure = error;
  if (error != 0) return nullptr;
  return std::unique_ptr<addrinfo, FreeAddresses>(found);
}

// Returns the name of `address` from a reverse lookup, or an empty text if there is none.
std::string name_of(const sockaddr_storage& address) {
  char name[NI_MAXHOST] = {};
  const socklen_t size = address.ss_family == AF_INET6 ? sizeof(sockaddr_in6) : sizeof(sockaddr_in);
  const auto* const any = reinterpret_cast<const sockaddr*>(&address);
  return ::getnameinfo(any, size, name, sizeof name, nullptr, 0, NI_NAMEREQD) == 0 ? name : "";
}

}  // namespace

std::vector<sockaddr_storage> addresses_of(const std::string& host) {
  return try_addresses_of(host).value_or(std::vector<sockaddr_storage>());
}

std::optional<std::vector<sockaddr_storage>> try_addresses_of(const std::string& host) {
  int failure = 0;
  const auto found = look_up(host, 0, &failure);
  if (failure == EAI_AGAIN || failure == EAI_FAIL || failure == EAI_SYSTEM || failure == EAI_MEMORY)
    return std::nullopt;
  std::vector<sockaddr_storage> addresses;
  for (const addrinfo* one = found.get(); one != nullptr; one = one->ai_next) {
    if (one->ai_family != AF_INET && one->ai_family != AF_INET6) continue;
    std::memcpy(&addresses.emplace_back(), one->ai_addr, one->ai_addrlen);
  }
  std::ranges::stable_partition(addresses, [](const auto& address) { return address.ss_family == AF_INET; });
  return addresses;
}

std::string address_of(const std::string& host) {
  const auto addresses = addresses_of(host);
  return addresses.empty() ? "" : printed_address(addresses.front());
}

bool is_numeric_host(const std::string& host) { return look_up(host, AI_NUMERICHOST) != nullptr; }

bool is_known_host(const std::string& host) { return look_up(host, 0) != nullptr; }

namespace {

std::string look_up_canonical_host_name() {
  char host[256] = {};
  if (::gethostname(host, sizeof host - 1) != 0) return "localhost";
  const auto addresses = addresses_of(host);
  if (addresses.empty()) return host;
  const std::string address = printed_address(addresses.front());
  const std::string name = name_of(addresses.front());
  if (name.empty()) return address;
  const auto back = addresses_of(name);
  const bool leads_back =
      std::ranges::any_of(back, [&](const auto& other) { return printed_address(other) == address; });
  return leads_back ? name : address;
}

}  // namespace

std::string canonical_host_name() {
  static const std::string kName = look_up_canonical_host_name();  // Once: a resolver may take seconds.
  return kName;
}

}  // namespace muir::server
