#include "server/client/connection/dialer.h"

#include <thread>

#include <gmock/gmock.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include "server/client/connection/socket.h"
#include "wire/base/owned_fd.h"

namespace muir::server {
namespace {

using ::testing::HasSubstr;

TEST(Dialer, InterruptEndsTheWaitForASilentBroker) {
  const OwnedFd listener(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in where{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
  socklen_t size = sizeof where;
  ASSERT_EQ(::bind(listener.get(), reinterpret_cast<sockaddr*>(&where), size), 0);
  ASSERT_EQ(::listen(listener.get(), 1), 0);
  ASSERT_EQ(::getsockname(listener.get(), reinterpret_cast<sockaddr*>(&where), &size), 0);
  const std::string address = "127.0.0.1:" + std::to_string(ntohs(where.sin_port));

  const Dialer dialer;
  OwnedFd peer;
  std::thread broker([&] {
    peer = OwnedFd(::accept(listener.get(), nullptr, nullptr));
    char first_byte = 0;
    EXPECT_EQ(::recv(peer.get(), &first_byte, 1, 0), 1);
    dialer.interrupt();
  });
  const auto connection = dialer.connect(address);
  broker.join();

  EXPECT_THAT(connection.error().message, HasSubstr("closed by this side"));
  EXPECT_THAT(dialer.connect(address).error().message, HasSubstr("interrupted"));
}

}  // namespace
}  // namespace muir::server
