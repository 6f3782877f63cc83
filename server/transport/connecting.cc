#include "server/transport/connecting.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <unistd.h>

#include "server/runtime/host_lookup.h"

namespace muir::server {

Task<std::vector<sockaddr_storage>> resolve_host(std::string host, Pool* pool) {
  if (host.ends_with(".localhost")) host = "localhost";  // RFC 6761.  The C library leaves this to its caller.
  if (pool == nullptr || is_numeric_host(host)) co_return addresses_of(host);
  co_return co_await pool->run([&host] { return addresses_of(host); });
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

Task<bool> may_listen(NodeAddress address, Pool* pool, std::chrono::milliseconds timeout) {
  const Error refused(ECONNREFUSED, boost::system::system_category());
  const auto addresses = co_await resolve_host(address.host, pool);
  if (addresses.empty()) co_return true;
  const auto fd = begin_to_connect(addresses.front(), address.port);
  if (!fd) co_return fd.error() != refused;
  Shard& shard = *Shard::current();
  const auto transport = connecting_transport(shard, *fd);
  const SetupDeadline deadline(shard, *transport, timeout);
  const auto connected = co_await transport->handshake();
  transport->close();
  co_return connected || connected.error() != refused;
}

}  // namespace muir::server
