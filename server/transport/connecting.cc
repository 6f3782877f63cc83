#include "server/transport/connecting.h"

#include <algorithm>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <unistd.h>

#include "server/runtime/host_lookup.h"

namespace muir::server {
namespace {

bool is_ipv6_loopback(const sockaddr_storage& where) {
  return where.ss_family == AF_INET6 && IN6_IS_ADDR_LOOPBACK(&reinterpret_cast<const sockaddr_in6&>(where).sin6_addr);
}

// Connects, and closes the connection.
Task<Result<>> try_to_connect(sockaddr_storage where, std::uint16_t port, std::chrono::milliseconds timeout) {
  const auto fd = begin_to_connect(where, port);
  if (!fd) co_return fd.error();
  Shard& shard = *Shard::current();
  const auto transport = connecting_transport(shard, *fd);
  const SetupDeadline deadline(shard, *transport, timeout);
  const auto connected = co_await transport->handshake();
  transport->close();
  if (!connected) co_return connected.error();
  co_return ok();
}

}  // namespace

Task<ResolvedHost> resolve_host(std::string host, Pool* pool, std::chrono::milliseconds timeout,
                                const bool* is_aborted) {
  if (host.ends_with(".localhost")) host = "localhost";  // RFC 6761.  The C library leaves this to its caller.
  if (pool != nullptr && !is_numeric_host(host))
    co_return co_await HostResolver::of_process().resolve(host, *pool, timeout, is_aborted);
  ResolvedHost resolved;
  resolved.addresses = addresses_of(host);
  co_return resolved;
}

Result<int> begin_to_connect(sockaddr_storage where, std::uint16_t port, int receive_buffer_bytes) {
  const bool is_ipv6 = where.ss_family == AF_INET6;
  if (is_ipv6) {
    reinterpret_cast<sockaddr_in6&>(where).sin6_port = htons(port);
  } else {
    reinterpret_cast<sockaddr_in&>(where).sin_port = htons(port);
  }
  const int fd = ::socket(where.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (fd < 0) return last_system_error();
  const int on = 1;
  ::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  ::setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
  if (receive_buffer_bytes > 0) ::setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &receive_buffer_bytes, sizeof(int));
  const socklen_t size = is_ipv6 ? sizeof(sockaddr_in6) : sizeof(sockaddr_in);
  if (::connect(fd, reinterpret_cast<const sockaddr*>(&where), size) == 0 || errno == EINPROGRESS) return fd;
  const Error error = last_system_error();
  ::close(fd);
  return error;
}

void probe_when_quiet(int fd, std::chrono::milliseconds quiet) {
  constexpr int kProbes = 4;
  const auto idle_s = static_cast<int>(std::chrono::ceil<std::chrono::seconds>(quiet).count());
  const int interval_s = std::max(idle_s / kProbes, 1);
  ::setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, sizeof idle_s);
  ::setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &interval_s, sizeof interval_s);
  ::setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &kProbes, sizeof kProbes);
}

void limit_retransmissions(int fd, std::chrono::milliseconds timeout) {
  const auto timeout_ms = static_cast<unsigned>(timeout.count());
  ::setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout_ms, sizeof timeout_ms);
}

Task<bool> may_listen(NodeAddress address, Pool* pool, std::chrono::milliseconds timeout) {
  namespace errc = boost::system::errc;
  const ResolvedHost host = co_await resolve_host(address.host, pool, timeout);
  if (!host.is_current) co_return true;
  bool was_refused = false;
  for (const sockaddr_storage& where : host.addresses) {
    const auto connected = co_await try_to_connect(where, address.port, timeout);
    if (connected) co_return true;
    const Error error = connected.error();
    // `localhost` has the address ::1 even on machines without IPv6.
    const bool is_absent = error == errc::address_not_available || error == errc::address_family_not_supported ||
                           error == errc::network_unreachable;
    if (is_absent && is_ipv6_loopback(where)) continue;
    if (error != errc::connection_refused) co_return true;
    was_refused = true;
  }
  co_return !was_refused;
}

}  // namespace muir::server
