#include "server/net/listening_socket.h"

#include <cerrno>

#include <netinet/in.h>
#include <sys/socket.h>

#include "server/runtime/host_lookup.h"
#include "server/runtime/printed_address.h"
#include "server/runtime/socket_release.h"
#include "server/transport/errc.h"

namespace muir::server {
namespace {

using Address = sockaddr_storage;

sockaddr* raw(Address& address) { return reinterpret_cast<sockaddr*>(&address); }

socklen_t size_of(const Address& address) {
  return address.ss_family == AF_INET6 ? sizeof(sockaddr_in6) : sizeof(sockaddr_in);
}

Address with_port(Address address, std::uint16_t port) {
  if (address.ss_family == AF_INET6)
    reinterpret_cast<sockaddr_in6&>(address).sin6_port = htons(port);
  else
    reinterpret_cast<sockaddr_in&>(address).sin_port = htons(port);
  return address;
}

std::uint16_t port_in(const Address& address) {
  return ntohs(address.ss_family == AF_INET6 ? reinterpret_cast<const sockaddr_in6&>(address).sin6_port
                                             : reinterpret_cast<const sockaddr_in&>(address).sin_port);
}

bool is_every_interface(const Address& address) {
  if (address.ss_family == AF_INET6)
    return IN6_IS_ADDR_UNSPECIFIED(&reinterpret_cast<const sockaddr_in6&>(address).sin6_addr);
  return reinterpret_cast<const sockaddr_in&>(address).sin_addr.s_addr == INADDR_ANY;
}

Address every_interface(sa_family_t family) {
  Address address{};  // All zeros is the wildcard address.
  address.ss_family = family;
  return address;
}

void set(int fd, int level, int option, int value) { ::setsockopt(fd, level, option, &value, sizeof value); }

// Returns whether accept() failed only for this connection, or was interrupted: the client has closed it, the network
// failed, or a signal arrived.
bool is_passing(int error) {
  return error == EINTR || error == ECONNABORTED || error == EPROTO || error == ENETDOWN || error == EHOSTUNREACH ||
         error == ENETUNREACH;
}

Result<OwnedFd> bind_to(Address address) {
  OwnedFd socket(::socket(address.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!socket) return last_system_error();
  set(socket.get(), SOL_SOCKET, SO_REUSEADDR, 1);
  if (address.ss_family == AF_INET6) set(socket.get(), IPPROTO_IPV6, IPV6_V6ONLY, 0);
  if (::bind(socket.get(), raw(address), size_of(address)) != 0) return last_system_error();
  return socket;
}

// Returns whether the error means that IPv6 is not available.
bool means_no_ipv6(const Error& error) {
  const auto is = [&](int code) { return error == Error(code, boost::system::system_category()); };
  return is(EAFNOSUPPORT) || is(EADDRNOTAVAIL);
}

Result<OwnedFd> bind_to_every_interface(std::uint16_t port) {
  auto both = bind_to(with_port(every_interface(AF_INET6), port));
  if (both || !means_no_ipv6(both.error())) return both;
  return bind_to(with_port(every_interface(AF_INET), port));
}

}  // namespace

Result<OwnedFd> ListeningSocket::bind(const Endpoint& endpoint) {
  if (endpoint.host.empty()) return bind_to_every_interface(endpoint.port);
  const auto addresses = addresses_of(endpoint.host);
  if (addresses.empty()) return NetErrc::host_unknown;
  if (is_every_interface(addresses.front())) return bind_to_every_interface(endpoint.port);
  return bind_to(with_port(addresses.front(), endpoint.port));
}

Result<int> ListeningSocket::listen(OwnedFd socket, const Options& options) {
  if (options.receive_buffer_bytes > 0) set(socket.get(), SOL_SOCKET, SO_RCVBUF, options.receive_buffer_bytes);
  if (::listen(socket.get(), options.backlog) != 0) return last_system_error();
  return socket.release();
}

Result<int> ListeningSocket::open(const Endpoint& endpoint, const Options& options) {
  auto bound = bind(endpoint);
  if (!bound) return bound.error();
  return listen(std::move(*bound), options);
}

OwnedFd ListeningSocket::release() {
  SocketRelease release(socket_.fd());
  socket_.close();
  return release.take();
}

Result<std::uint16_t> ListeningSocket::port_of(int fd) {
  Address address{};
  socklen_t size = sizeof address;
  if (::getsockname(fd, raw(address), &size) != 0) return last_system_error();
  return port_in(address);
}

Result<ListeningSocket::Accepted> ListeningSocket::try_accept() {
  for (;;) {
    if (!socket_.is_open()) return NetErrc::closed_by_us;
    Address address{};
    socklen_t size = sizeof address;
    const int fd = ::accept4(socket_.fd(), raw(address), &size, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (fd >= 0) return Accepted{fd, {printed_address(address), port_in(address)}};
    if (is_passing(errno)) continue;
    if (errno != EAGAIN) return last_system_error();
    socket_.read_all();
    return NetErrc::would_block;
  }
}

Task<Result<ListeningSocket::Accepted>> ListeningSocket::accept() {
  for (;;) {
    auto accepted = try_accept();
    if (accepted || accepted.error() != NetErrc::would_block) co_return accepted;
    SocketWait ready(socket_, SocketWait::readable);
    const bool is_open = co_await ready;
    if (!is_open) co_return NetErrc::closed_by_us;
  }
}

}  // namespace muir::server
