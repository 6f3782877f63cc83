#include "server/transport/tls_transport.h"

#include <array>
#include <optional>

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include "auth/tls/peer_testing.h"
#include "server/transport/errc.h"
#include "server/transport/fake_transport_testing.h"

namespace muir::server {
namespace {

// A TlsTransport and a TLS client, connected by sockets with small buffers.
struct TlsTransportTest : ::testing::Test {
  ManualClock clock;
  Shard shard{ShardId{0}, "test", clock};
  std::unique_ptr<TlsWorkbench> bench = std::make_unique<TlsWorkbench>();
  auth::TestPeer peer;
  explicit TlsTransportTest(int version = TLS1_3_VERSION) : peer({.version = version}) {}
  TaskGroup tasks;
  int theirs = -1;
  std::unique_ptr<Transport> ours;
  std::optional<Result<auth::Principal>> shaken;
  std::string heard;

  void SetUp() override {
    std::array<int, 2> ends{};
    ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()), 0);
    theirs = ends[0];
    ::fcntl(theirs, F_SETFL, O_NONBLOCK);
    const int little = 8 * 1024;
    ::setsockopt(ends[1], SOL_SOCKET, SO_SNDBUF, &little, sizeof little);
    auto context = auth::TlsContext::create(auth::test_settings(), "SSL", clock);
    ASSERT_TRUE(context) << context.error().message;
    ours = tls_transport(shard, ends[1], *context, *bench);
    run_on(shard, [&] { tasks.spawn("handshake", note(ours->handshake(), shaken)); });
  }
  void TearDown() override {
    run_on(shard, [&] { ours->close(); });
    run_turns(shard);
    run_on(shard, [&] {
      ours.reset();
      bench.reset();
    });
    ::close(theirs);
  }

  static Task<void> note(Task<Result<auth::Principal>> shaking, std::optional<Result<auth::Principal>>& outcome) {
    outcome = co_await shaking;
  }

  void send(ByteView bytes) {
    if (bytes.empty()) return;
    ASSERT_EQ(::send(theirs, bytes.data(), bytes.size(), MSG_NOSIGNAL), static_cast<ssize_t>(bytes.size()));
  }
  // Transfers bytes between the two sides.
  void carry() {
    heard += peer.step();
    send(peer.take());
    run_turns(shard);
    std::array<std::byte, 4096> bytes;
    for (ssize_t count; (count = ::recv(theirs, bytes.data(), bytes.size(), 0)) > 0;)
      peer.give(ByteView(bytes).first(static_cast<std::size_t>(count)));
    heard += peer.step();
  }
  void shake_hands() {
    for (int i = 0; i < 5 && !shaken; ++i) carry();
    ASSERT_TRUE(shaken && *shaken);
  }
  // Writes like an Outbox: repeats the same bytes until they are sent.
  std::size_t write_all(std::string_view text, int& refusals) {
    std::size_t written = 0;
    for (int i = 0; i < 10'000 && written < text.size(); ++i) {
      const iovec piece{const_cast<char*>(text.data()) + written, text.size() - written};
      const auto taken = ours->try_write({&piece, 1});
      if (taken) written += *taken;
      if (!taken && taken.error() != NetErrc::would_block) break;
      if (taken) continue;
      ++refusals;
      carry();
    }
    return written;
  }
};

TEST_F(TlsTransportTest, AHandshakeReturnsThePrincipal) {
  shake_hands();
  EXPECT_EQ((*shaken)->to_string(), "User:ANONYMOUS");
}

TEST_F(TlsTransportTest, ReadsAllReceivedRecordsWithOneCall) {
  shake_hands();
  std::string text(3000, 'a');
  peer.write(text);
  peer.write(text);
  send(peer.take());
  std::array<std::byte, 10'000> into;
  EXPECT_EQ(*ours->try_read(into), 6000u);
  EXPECT_EQ(ours->try_read(into).error(), NetErrc::would_block);
}

struct Tls12TransportTest : TlsTransportTest {
  Tls12TransportTest() : TlsTransportTest(TLS1_2_VERSION) {}
};

// Without a refusal, a client that asks for a renegotiation would wait, and its connection with it.
TEST_F(Tls12TransportTest, RefusesARenegotiationImmediately) {
  shake_hands();
  ::SSL_renegotiate(peer.ssl());
  ::SSL_do_handshake(peer.ssl());
  send(peer.take());
  std::array<std::byte, 100> into;
  EXPECT_EQ(ours->try_read(into).error(), NetErrc::would_block);
  EXPECT_GT(::recv(theirs, into.data(), into.size(), 0), 0);
}

// The socket does not report decrypted bytes again, so a wait for the socket would not end.
TEST_F(TlsTransportTest, IsReadableWhileDecryptedBytesAreLeft) {
  shake_hands();
  peer.write("0123456789");
  send(peer.take());
  std::array<std::byte, 4> into;
  ASSERT_EQ(*ours->try_read(into), 4u);
  bool is_readable = false;
  const auto wait = [](Transport& transport, bool& readable) -> Task<void> {
    const auto waited = co_await transport.wait_readable();
    readable = waited.has_value();
  };
  run_on(shard, [&] { tasks.spawn("wait", wait(*ours, is_readable)); });
  EXPECT_TRUE(is_readable);
  EXPECT_FALSE(ours->is_closed_by_peer());
}

TEST_F(TlsTransportTest, SendsEveryByteOnceToASlowReader) {
  shake_hands();
  std::string text;
  while (text.size() < 300'000) text += std::to_string(text.size()) + " ";
  int refusals = 0;
  EXPECT_EQ(write_all(text, refusals), text.size());
  for (int i = 0; i < 100; ++i) carry();
  EXPECT_EQ(heard, text);
  EXPECT_GT(refusals, 3);
}

TEST_F(TlsTransportTest, SendsARangeOfAFile) {
  shake_hands();
  const std::string path = ::testing::TempDir() + "tls_transport_test";
  const std::string content = "0123456789";
  const int fd = ::open(path.c_str(), O_RDWR | O_CREAT | O_TRUNC, 0600);
  ASSERT_EQ(::write(fd, content.data(), content.size()), 10);
  EXPECT_EQ(*ours->try_send_file(fd, 3, 5), 5u);
  EXPECT_EQ(ours->try_send_file(fd, 10, 5).error(), NetErrc::file_ended);
  carry();
  EXPECT_EQ(heard, "34567");
  ::close(fd);
}

TEST_F(TlsTransportTest, DetectsACloseNotifyWithoutReading) {
  shake_hands();
  EXPECT_FALSE(ours->is_closed_by_peer());
  ::SSL_shutdown(peer.ssl());
  send(peer.take());
  EXPECT_TRUE(ours->is_closed_by_peer());
  std::array<std::byte, 4> into;
  EXPECT_EQ(ours->try_read(into).error(), NetErrc::closed_by_peer);
}

TEST_F(TlsTransportTest, PlainTextFailsTheHandshakeWithoutAnAlert) {
  send(as_bytes(std::string_view("\0\0\0\x17\0\x12", 6)));
  run_turns(shard);
  ASSERT_TRUE(shaken && !*shaken);
  EXPECT_EQ(shaken->error(), auth::TlsErrc::not_tls);
  std::byte byte;
  EXPECT_EQ(::recv(theirs, &byte, 1, 0), -1);
}

}  // namespace
}  // namespace muir::server
