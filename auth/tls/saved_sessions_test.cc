#include "auth/tls/saved_sessions.h"

#include <gtest/gtest.h>

#include "auth/tls/peer_testing.h"

namespace muir::auth {
namespace {

struct SavedSessionsTest : ::testing::TestWithParam<const char*> {
  static constexpr std::uint16_t kPort = 9093;

  static TlsSettings settings() {
    TlsSettings both = test_settings();
    both.enabled_protocols = {GetParam()};
    return both;
  }

  std::shared_ptr<const TlsContext> new_server() const { return *TlsContext::create(settings(), "SSL", clock); }

  // Gives `side` the bytes of `inbox`.  A session of TLS 1.3 arrives after the handshake.
  static void feed(TlsFilter& side, OwnedBytes& inbox, OwnedBytes& outbox) {
    ByteView in(inbox);
    if (!side.is_open()) static_cast<void>(side.handshake(in, outbox));
    if (side.is_open()) static_cast<void>(side.look_for_plaintext(in, outbox));
    inbox.clear();
  }

  // Connects, and ends the connection without a close_notify, after the bytes `last` of the server.
  bool is_resumed(const std::string& host = "broker", std::uint16_t port = kPort, std::string_view last = "") {
    TlsFilter connecting(client, host, port);
    TlsFilter accepting(server);
    OwnedBytes to_client, to_server;
    for (int round = 0; round < 4; ++round) {
      feed(connecting, to_client, to_server);
      feed(accepting, to_server, to_client);
    }
    EXPECT_TRUE(connecting.is_open() && accepting.is_open()) << connecting.reason() << accepting.reason();
    to_client.assign(as_bytes(last).begin(), as_bytes(last).end());
    feed(connecting, to_client, to_server);
    return accepting.is_resumed();
  }

  ManualClock clock;
  std::shared_ptr<const TlsClient> client = *TlsClient::create(settings(), false);
  std::shared_ptr<const TlsContext> server = new_server();
};

TEST_P(SavedSessionsTest, EveryLaterConnectionResumes) {
  EXPECT_FALSE(is_resumed());
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(is_resumed());
}

TEST_P(SavedSessionsTest, ASessionIsForOneHostAndPort) {
  EXPECT_FALSE(is_resumed());
  EXPECT_FALSE(is_resumed("other"));
  EXPECT_FALSE(is_resumed("broker", kPort + 1));
  EXPECT_TRUE(is_resumed());
}

TEST_P(SavedSessionsTest, ARestartedServerGetsOneFullHandshake) {
  EXPECT_FALSE(is_resumed());
  server = new_server();
  EXPECT_FALSE(is_resumed());
  EXPECT_TRUE(is_resumed());
}

TEST_P(SavedSessionsTest, AFailureEndsTheSession) {
  EXPECT_FALSE(is_resumed("broker", kPort, "this is no record of TLS"));
  EXPECT_FALSE(is_resumed());
}

TEST_P(SavedSessionsTest, ServersBeyondTheLimitGetFullHandshakes) {
  EXPECT_FALSE(is_resumed());
  for (std::size_t i = 1; i < SavedSessions::kServersMax; ++i) client->new_connection(std::to_string(i), kPort);
  EXPECT_FALSE(is_resumed("other"));
  EXPECT_FALSE(is_resumed("other"));
  EXPECT_TRUE(is_resumed());
}

INSTANTIATE_TEST_SUITE_P(Versions, SavedSessionsTest, ::testing::Values("TLSv1.2", "TLSv1.3"));

}  // namespace
}  // namespace muir::auth
