#include "server/net/socket_options.h"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

namespace muir::server {
namespace {

// Returns the send buffer of a new socket, before and after its options are set.
std::pair<int, int> send_buffers(std::optional<std::int32_t> setting) {
  const int fd = ::socket(AF_INET, SOCK_STREAM, 0);
  std::pair<int, int> bytes;
  socklen_t size = sizeof(int);
  ::getsockopt(fd, SOL_SOCKET, SO_SNDBUF, &bytes.first, &size);
  set_socket_options(fd, setting, false);
  ::getsockopt(fd, SOL_SOCKET, SO_SNDBUF, &bytes.second, &size);
  ::close(fd);
  return bytes;
}

TEST(SocketOptions, ASendBufferThatIsSetCounts) {
  EXPECT_EQ(send_buffers(50'000).second, 100'000);  // Linux doubles it.
}

TEST(SocketOptions, TheKernelKeepsItsSendBufferOtherwise) {
  for (const auto setting : {std::optional<std::int32_t>(), std::optional(-1)}) {
    const auto [before, after] = send_buffers(setting);
    EXPECT_EQ(after, before);
  }
}

TEST(SocketOptions, TlsGetsTheDefaultOfKafka) {
  EXPECT_EQ(default_send_buffer_bytes(true), 102'400);
  EXPECT_EQ(default_send_buffer_bytes(false), -1);
}

}  // namespace
}  // namespace muir::server
