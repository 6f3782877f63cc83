#include "server/client/connection/dialer.h"

#include <thread>

#include <gmock/gmock.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include "server/client/connection/socket.h"

namespace muir::server {
namespace {

using testing::HasSubstr;

TEST(Dialer, InterruptEndsTheWaitForASilentBroker) {
  const Socket listener(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in where{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
  socklen_t size = sizeof where;
  ASSERT_EQ(::bind(listener.fd(), reinterpret_cast<sockaddr*>(&where), size), 0);
  ASSERT_EQ(::listen(listener.fd(), 1), 0);
  ASSERT_EQ(::getsockname(listener.fd(), reinterpret_cast<sockaddr*>(&where), &size), 0);
  const std::string address = "127.0.0.1:" + std::to_string(ntohs(where.sin_port));

  const Dialer dialer;
  Socket peer;
  std::thread broker([&] {
    peer = Socket(::accept(listener.fd(), nullptr, nullptr));
    char first_byte = 0;
    EXPECT_EQ(::recv(peer.fd(), &first_byte, 1, 0), 1);
    dialer.interrupt();
  });
  const auto connection = dialer.connect(address);
  broker.join();

  EXPECT_THAT(connection.error().message, HasSubstr("closed by this side"));
  EXPECT_THAT(dialer.connect(address).error().message, HasSubstr("interrupted"));
}

}  // namespace
}  // namespace muir::server
