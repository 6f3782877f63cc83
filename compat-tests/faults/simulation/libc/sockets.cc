// Sockets, the waits for their events, and name look-ups.  Only IPv4 exists.
#include <cstdarg>
#include <cstring>

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "compat-tests/faults/simulation/libc/system_call.h"
#include "compat-tests/faults/simulation/system/socket.h"

using namespace muir::simulation;

namespace {

constexpr Duration kLookupTimeout = 10s;

struct FoundAddress {
  addrinfo entry{};
  sockaddr_in address{};
};

const sockaddr_in& as_ipv4(const sockaddr* address) { return *reinterpret_cast<const sockaddr_in*>(address); }

int store_address(std::uint32_t address, std::uint16_t port, sockaddr* into, socklen_t* size) {
  if (into == nullptr) return 0;
  *reinterpret_cast<sockaddr_in*>(into) = {AF_INET, htons(port), {htonl(address)}};
  *size = sizeof(sockaddr_in);
  return 0;
}

Time deadline_in(int timeout_ms) { return timeout_ms < 0 ? kNever : now() + timeout_ms * 1ms; }

int set_option(TcpOptions& options, int level, int name, int value) {
  if (level == SOL_SOCKET && name == SO_KEEPALIVE) options.keeps_alive = value != 0;
  if (level != IPPROTO_TCP) return 0;
  if (name == TCP_KEEPIDLE) options.keep_idle = value * 1s;
  if (name == TCP_KEEPINTVL) options.keep_interval = value * 1s;
  if (name == TCP_KEEPCNT) options.keep_count = value;
  if (name == TCP_USER_TIMEOUT) options.user_timeout = value * 1ms;
  return name == TCP_ULP ? -ENOENT : 0;
}

int store_state(const Socket& socket, tcp_info& state) {
  state = {};
  state.tcpi_retransmits = socket.retransmission_time() > 0s ? 1 : 0;
  state.tcpi_last_ack_recv = static_cast<std::uint32_t>(socket.retransmission_time() / 1ms);
  state.tcpi_last_data_recv = state.tcpi_last_ack_recv;
  return 0;
}

int count_ready(std::span<pollfd> watched) {
  int ready = 0;
  for (pollfd& one : watched) {
    const auto file = this_process().descriptors.find(one.fd);
    one.revents =
        static_cast<short>(file ? static_cast<int>(file->events()) & (one.events | POLLERR | POLLHUP) : POLLNVAL);
    if (one.revents != 0) ++ready;
  }
  return ready;
}

int list_addresses(const std::vector<std::uint32_t>& addresses, const char* service, addrinfo** result) {
  const auto port = static_cast<std::uint16_t>(service == nullptr ? 0 : std::strtol(service, nullptr, 10));
  for (const std::uint32_t address : addresses) {
    auto* const found = new FoundAddress;
    found->entry = {0, AF_INET, SOCK_STREAM, 0, 0, reinterpret_cast<sockaddr*>(&found->address)};
    store_address(address, port, found->entry.ai_addr, &found->entry.ai_addrlen);
    *std::exchange(result, &found->entry.ai_next) = &found->entry;
  }
  return addresses.empty() ? EAI_NONAME : 0;
}

}  // namespace

extern "C" {

int socket(int family, int type, int protocol) noexcept {
  SYSTEM_CALL(socket, family, type, protocol);
  if (family != AF_INET) return finish(-EAFNOSUPPORT);
  return finish(this_process().descriptors.add(network().make_socket(this_process().machine())));
}

int bind(int descriptor, const sockaddr* address, socklen_t size) noexcept {
  SYSTEM_CALL(bind, descriptor, address, size);
  return with<Socket>(descriptor, [&](Socket& socket) { return socket.bind(ntohs(as_ipv4(address).sin_port)); });
}

int listen(int descriptor, int backlog) noexcept {
  SYSTEM_CALL(listen, descriptor, backlog);
  return with<Socket>(descriptor, [](Socket& socket) { return socket.listen(); });
}

int accept4(int descriptor, sockaddr* address, socklen_t* size, int flags) {
  SYSTEM_CALL(accept4, descriptor, address, size, flags);
  return with<Socket>(descriptor, [&](Socket& listener) -> Outcome {
    if (this_process().descriptors.is_full()) return -EMFILE;
    const std::shared_ptr<Socket> accepted = listener.accept();
    if (!accepted) return -EAGAIN;
    store_address(accepted->remote()->address, accepted->remote_port(), address, size);
    return this_process().descriptors.add(accepted);
  });
}

int connect(int descriptor, const sockaddr* address, socklen_t size) {
  SYSTEM_CALL(connect, descriptor, address, size);
  const sockaddr_in& to = as_ipv4(address);
  return with<Socket>(descriptor,
                      [&](Socket& socket) { return socket.connect(ntohl(to.sin_addr.s_addr), ntohs(to.sin_port)); });
}

int getsockname(int descriptor, sockaddr* address, socklen_t* size) noexcept {
  SYSTEM_CALL(getsockname, descriptor, address, size);
  return with<Socket>(descriptor, [&](Socket& socket) {
    return store_address(socket.machine().address, socket.port(), address, size);
  });
}

int setsockopt(int descriptor, int level, int name, const void* value, socklen_t size) noexcept {
  SYSTEM_CALL(setsockopt, descriptor, level, name, value, size);
  int number = 0;
  std::memcpy(&number, value, std::min<std::size_t>(size, sizeof number));
  return with<Socket>(descriptor, [&](Socket& socket) { return set_option(socket.options, level, name, number); });
}

int getsockopt(int descriptor, int level, int name, void* value, socklen_t* size) noexcept {
  SYSTEM_CALL(getsockopt, descriptor, level, name, value, size);
  return with<Socket>(descriptor, [&](Socket& socket) {
    if (level == IPPROTO_TCP && name == TCP_INFO) return store_state(socket, *static_cast<tcp_info*>(value));
    if (level != SOL_SOCKET || name != SO_ERROR) return -ENOPROTOOPT;
    *static_cast<int*>(value) = socket.take_error();
    return 0;
  });
}

int ioctl(int descriptor, unsigned long request, ...) noexcept {
  std::va_list rest;
  va_start(rest, request);
  int* const result = va_arg(rest, int*);
  va_end(rest);
  SYSTEM_CALL(ioctl, descriptor, request, result);
  if (request != FIONREAD) not_simulated("this request of ioctl()");
  return with<Socket>(descriptor, [&](Socket& socket) {
    *result = static_cast<int>(socket.available());
    return 0;
  });
}

ssize_t recv(int descriptor, void* into, std::size_t size, int flags) {
  SYSTEM_CALL(recv, descriptor, into, size, flags);
  const std::span bytes(static_cast<char*>(into), size);
  return with<Socket>(
      descriptor, [&](Socket& socket) { return (flags & MSG_PEEK) != 0 ? socket.peek(bytes) : socket.read(bytes); });
}

ssize_t send(int descriptor, const void* bytes, std::size_t size, int flags) {
  SYSTEM_CALL(send, descriptor, bytes, size, flags);
  return ::write(descriptor, bytes, size);
}

ssize_t sendmsg(int descriptor, const msghdr* message, int flags) {
  SYSTEM_CALL(sendmsg, descriptor, message, flags);
  const std::string bytes = concatenate({message->msg_iov, message->msg_iovlen});
  return ::write(descriptor, bytes.data(), bytes.size());
}

int shutdown(int descriptor, int how) noexcept {
  SYSTEM_CALL(shutdown, descriptor, how);
  return with<Socket>(descriptor, [&](Socket& socket) {
    socket.shut_down(how != SHUT_WR);
    return 0;
  });
}

int eventfd(unsigned count, int flags) noexcept {
  SYSTEM_CALL(eventfd, count, flags);
  return finish(this_process().descriptors.add(std::make_shared<EventFile>()));
}

int epoll_create1(int flags) noexcept {
  SYSTEM_CALL(epoll_create1, flags);
  return finish(this_process().descriptors.add(std::make_shared<Epoll>()));
}

int epoll_ctl(int descriptor, int operation, int watched, epoll_event* interest) noexcept {
  SYSTEM_CALL(epoll_ctl, descriptor, operation, watched, interest);
  return with<Epoll>(descriptor, [&](Epoll& epoll) -> Outcome {
    const auto file = this_process().descriptors.find(watched);
    if (!file) return -EBADF;
    if (operation != EPOLL_CTL_ADD) epoll.remove(*file);
    return operation == EPOLL_CTL_DEL ? 0 : epoll.add(*file, *interest);
  });
}

int epoll_wait(int descriptor, epoll_event* events, int count, int timeout_ms) {
  SYSTEM_CALL(epoll_wait, descriptor, events, count, timeout_ms);
  if (this_process().on_loop_turn) this_process().on_loop_turn();
  return with<Epoll>(descriptor, [&](Epoll& epoll) {
    return epoll.wait({events, static_cast<std::size_t>(count)}, deadline_in(timeout_ms));
  });
}

int poll(pollfd* first, nfds_t count, int timeout_ms) {
  SYSTEM_CALL(poll, first, count, timeout_ms);
  const std::span watched(first, count);
  for (const Time deadline = deadline_in(timeout_ms);;) {
    if (const int ready = count_ready(watched)) return ready;
    for (const pollfd& one : watched) this_process().descriptors.find(one.fd)->pollers().enter();
    if (!current_thread->block(deadline)) return count_ready(watched);
  }
}

int getaddrinfo(const char* host, const char* service, const addrinfo* hints, addrinfo** result) {
  SYSTEM_CALL(getaddrinfo, host, service, hints, result);
  if (in_addr numeric{}; ::inet_pton(AF_INET, host, &numeric) == 1)
    return list_addresses({ntohl(numeric.s_addr)}, service, result);
  if (hints != nullptr && (hints->ai_flags & AI_NUMERICHOST) != 0) return EAI_NONAME;
  const Machine& machine = this_process().machine();
  if (std::strcmp(host, "localhost") == 0) return list_addresses({INADDR_LOOPBACK}, service, result);
  if (host == machine.name) return list_addresses({machine.address}, service, result);  // From its file of hosts.
  const bool hangs = machine.name_server_outages > 0;
  const std::vector<std::uint32_t>& addresses = network().names[host];
  const std::uint32_t present = addresses.empty() ? 0 : addresses.back();  // A wrong address stands before it.
  auto& resolved = this_process().resolved_addresses;
  if (!hangs) resolved[host] = present;
  if (!resolved.contains(host) || resolved[host] != present) network().last_unknown_address = now() + kLookupTimeout;
  sleep_for(hangs ? kLookupTimeout : 100us);
  return hangs ? EAI_AGAIN : list_addresses(addresses, service, result);
}

void freeaddrinfo(addrinfo* list) noexcept {
  SYSTEM_CALL(freeaddrinfo, list);
  while (list != nullptr) delete reinterpret_cast<FoundAddress*>(std::exchange(list, list->ai_next));
}

int getnameinfo(const sockaddr* address, socklen_t size, char* host, socklen_t host_size, char* service,
                socklen_t service_size, int flags) {
  SYSTEM_CALL(getnameinfo, address, size, host, host_size, service, service_size, flags);
  return EAI_NONAME;
}

int getifaddrs(ifaddrs** result) noexcept {
  SYSTEM_CALL(getifaddrs, result);
  return finish(-EPERM);
}

}  // extern "C"
