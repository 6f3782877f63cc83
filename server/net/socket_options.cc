#include "server/net/socket_options.h"

#include <array>
#include <string>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace muir::server {
namespace {

constexpr std::int32_t kSendBufferBytesOfKafka = 102'400;

std::string congestion_control_of(int fd) {
  std::array<char, 32> name{};
  socklen_t size = name.size() - 1;
  ::getsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, name.data(), &size);
  return name.data();
}

}  // namespace

std::int32_t default_send_buffer_bytes(std::string_view congestion_control, bool has_tls) {
  return has_tls || congestion_control.starts_with("bbr") ? kSendBufferBytesOfKafka : -1;
}

void set_socket_options(int fd, std::optional<std::int32_t> send_buffer_bytes, bool has_tls) {
  const int on = 1;
  ::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  ::setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
  const int bytes =
      send_buffer_bytes ? *send_buffer_bytes : default_send_buffer_bytes(congestion_control_of(fd), has_tls);
  if (bytes > 0) ::setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &bytes, sizeof bytes);
}

}  // namespace muir::server
