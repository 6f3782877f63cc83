#include "server/net/socket_options.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace muir::server {
namespace {

constexpr std::int32_t kSendBufferBytesOfKafka = 102'400;

}  // namespace

std::int32_t default_send_buffer_bytes(bool has_tls) { return has_tls ? kSendBufferBytesOfKafka : -1; }

void set_socket_options(int fd, std::optional<std::int32_t> send_buffer_bytes, bool has_tls) {
  const int on = 1;
  ::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  ::setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
  const int bytes = send_buffer_bytes.value_or(default_send_buffer_bytes(has_tls));
  if (bytes > 0) ::setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &bytes, sizeof bytes);
}

}  // namespace muir::server
