#include "server/transport/node_dialer.h"

#include <thread>

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <unistd.h>

#include "server/transport/proxy_header.h"

namespace muir::server {
namespace {

// A socket that listens on the loopback.
struct NodeDialerTest : ::testing::Test {
  NodeDialerTest() {
    sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof address;
    EXPECT_EQ(::bind(listening, reinterpret_cast<sockaddr*>(&address), size), 0);
    EXPECT_EQ(::listen(listening, 1), 0);
    ::getsockname(listening, reinterpret_cast<sockaddr*>(&address), &size);
    port = ntohs(address.sin_port);
  }
  ~NodeDialerTest() override { ::close(listening); }

  // Returns the first bytes that a dialer sends.  The peer then closes the connection.
  OwnedBytes sent_with(const NodeSecuritySettings& security, std::optional<PeerAddress> client) {
    OwnedBytes bytes(kFirstBytes);
    std::thread peer([&] {
      const int fd = ::accept(listening, nullptr, nullptr);
      EXPECT_EQ(::recv(fd, bytes.data(), bytes.size(), MSG_WAITALL), static_cast<ssize_t>(kFirstBytes));
      ::close(fd);
    });
    NodeDialer dialer(shard, nullptr, *NodeSecurity::load(security), {.client_id = "longer than a header"});
    ConnectAttempt attempt;
    EXPECT_FALSE(shard.run(dialer.connect({"127.0.0.1", port}, attempt, std::move(client))));
    while (shard.tasks().size() > 0) shard.run_turn();
    peer.join();
    return bytes;
  }

  static constexpr std::size_t kFirstBytes = 29;  // A header for IPv4, and one more.

  Shard shard{ShardId{0}, "test", system_clock()};
  const int listening = ::socket(AF_INET, SOCK_STREAM, 0);
  std::uint16_t port = 0;
};

TEST_F(NodeDialerTest, NamesTheClientBeforeTheTlsHandshake) {
  const PeerAddress client{"192.0.2.7", 5000};
  OwnedBytes expected = encode_proxy_header(client, {"127.0.0.1", port});
  expected.push_back(std::byte{0x16});
  EXPECT_EQ(sent_with({.has_tls = true}, client), expected);
}

TEST_F(NodeDialerTest, SendsNoHeaderWithoutAClient) { EXPECT_FALSE(parse_proxy_header(sent_with({}, std::nullopt))); }

}  // namespace
}  // namespace muir::server
