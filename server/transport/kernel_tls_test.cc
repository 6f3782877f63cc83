// A TlsTransport that offers its key to the kernel, over TCP.  With the module `tls` the kernel encrypts; without it
// these tests cover the fallback.  `./dev kernel-tls` runs them on a kernel that has it.
#include "server/transport/kernel_tls.h"

#include <array>
#include <cstdio>
#include <optional>

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "auth/tls/peer_testing.h"
#include "server/transport/errc.h"
#include "server/transport/fake_transport_testing.h"
#include "server/transport/tls_transport.h"

namespace muir::server {
namespace {

constexpr int kRoundsMax = 2000;

// Returns the two ends of a TCP connection on the loopback interface.
std::pair<int, int> connect_to_self() {
  sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
  auto* const raw = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof address;
  const int listener = ::socket(AF_INET, SOCK_STREAM, 0);
  const int client = ::socket(AF_INET, SOCK_STREAM, 0);
  CHECK(listener >= 0 && client >= 0);
  CHECK(::bind(listener, raw, size) == 0 && ::listen(listener, 1) == 0 && ::getsockname(listener, raw, &size) == 0);
  CHECK(::connect(client, raw, size) == 0);
  const int server = ::accept(listener, nullptr, nullptr);
  ::close(listener);
  return {client, server};
}

struct KernelTlsTest : ::testing::TestWithParam<const char*> {
  void SetUp() override {
    auth::TlsSettings settings = auth::test_settings();
    settings.cipher_suites = {GetParam()};
    settings.exports_send_keys = true;
    const auto [client, server] = connect_to_self();
    theirs = client;
    ours = tls_transport(shard, server, *auth::TlsContext::create(settings, "SSL", clock), bench);
    run_on(shard, [&] { tasks.spawn("handshake", shake_hands()); });
    ASSERT_TRUE(carry_until([&] { return is_open; }));
  }
  void TearDown() override {
    run_on(shard, [&] { ours->close(); });
    ::close(theirs);
  }

  Task<void> shake_hands() {
    const auto principal = co_await ours->handshake();
    is_open = principal.has_value();
  }

  // Transfers bytes between the two sides until `is_done` returns true.
  bool carry_until(const std::function<bool()>& is_done) {
    for (int round = 0; round < kRoundsMax; ++round) {
      heard += peer.step();
      const OwnedBytes flight = peer.take();
      if (!flight.empty()) ::send(theirs, flight.data(), flight.size(), MSG_NOSIGNAL);
      run_turns(shard);
      if (is_done()) return true;
      pollfd readable{theirs, POLLIN, 0};
      std::array<std::byte, 65536> bytes{};
      const ssize_t count = ::poll(&readable, 1, 5) == 1 ? ::recv(theirs, bytes.data(), bytes.size(), 0) : 0;
      if (count > 0) peer.give(ByteView(bytes).first(static_cast<std::size_t>(count)));
    }
    return false;
  }

  Result<std::size_t> next_read() {
    std::array<std::byte, 100> into{};
    Result<std::size_t> count = NetErrc::would_block;
    carry_until([&] { return (count = ours->try_read(into)).error() != NetErrc::would_block; });
    return count;
  }

  ManualClock clock;
  Shard shard{ShardId{0}, "test", clock};
  TlsWorkbench bench;
  auth::TestPeer peer;
  TaskGroup tasks;
  int theirs = -1;
  std::unique_ptr<Transport> ours;
  bool is_open = false;
  std::string heard;
};

TEST_P(KernelTlsTest, TheKernelEncryptsIfItCanAndTheClientReadsMemoryAndFiles) {
  std::string expected(300'000, '\0');
  for (std::size_t i = 0; i < expected.size(); ++i) expected[i] = static_cast<char>('a' + i % 23);
  FILE* const file = std::tmpfile();
  ASSERT_EQ(::write(::fileno(file), expected.data(), expected.size()), std::ssize(expected));
  const iovec header{expected.data(), 10};
  ours->set_corked(true);
  std::size_t sent = *ours->try_write({&header, 1});

  EXPECT_TRUE(carry_until([&] {
    if (sent == expected.size()) return heard.size() == sent;
    const auto count = ours->try_send_file(::fileno(file), static_cast<std::int64_t>(sent), expected.size() - sent);
    sent += count ? *count : 0;
    if (sent == expected.size()) ours->set_corked(false);
    return false;
  }));

  EXPECT_TRUE(heard == expected);
  EXPECT_EQ(bench.plain.empty(), kernel_has_tls()) << "only the filter needs a copy of the file";
  fmt::print("encrypted by {}\n", bench.plain.empty() ? "the kernel" : "OpenSSL");
  std::fclose(file);
}

TEST_P(KernelTlsTest, TheClientSeesAnOrderlyEnd) {
  peer.write("request");
  EXPECT_EQ(*next_read(), 7U);
  run_on(shard, [&] { ours->close(); });
  EXPECT_TRUE(carry_until([&] { return (::SSL_get_shutdown(peer.ssl()) & SSL_RECEIVED_SHUTDOWN) != 0; }));
}

TEST_P(KernelTlsTest, ARequestForANewKeyEndsTheConnectionOnlyIfTheKernelHasTheKey) {
  ASSERT_EQ(::SSL_key_update(peer.ssl(), SSL_KEY_UPDATE_REQUESTED), 1);
  peer.write("first");
  EXPECT_EQ(*next_read(), 5U);
  peer.write("second");
  EXPECT_EQ(next_read().error(), kernel_has_tls() ? Error(NetErrc::closed_by_us) : Error());
}

INSTANTIATE_TEST_SUITE_P(Suites, KernelTlsTest,
                         ::testing::Values("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384",
                                           "TLS_CHACHA20_POLY1305_SHA256"));

}  // namespace
}  // namespace muir::server
