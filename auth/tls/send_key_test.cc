#include "auth/tls/send_key.h"

#include <gtest/gtest.h>

#include "auth/tls/peer_testing.h"

namespace muir::auth {
namespace {

constexpr int kTagBytes = 16;

// Makes one record of application data as RFC 8446, section 5.2, says, which is what the kernel does with the key.
OwnedBytes seal(const SendKey& key, const char* cipher, std::string text) {
  text += '\x17';
  std::vector<unsigned char> record{0x17, 3, 3, 0, static_cast<unsigned char>(text.size() + kTagBytes)};
  const int header_bytes = static_cast<int>(record.size());
  record.resize(record.size() + text.size() + kTagBytes);
  auto nonce = key.iv;
  nonce.back() ^= static_cast<unsigned char>(key.sequence);
  const std::unique_ptr<EVP_CIPHER_CTX, FreeWith<EVP_CIPHER_CTX_free>> context(::EVP_CIPHER_CTX_new());
  int count = 0;
  ::EVP_EncryptInit(context.get(), ::EVP_get_cipherbyname(cipher), key.key.data(), nonce.data());
  ::EVP_EncryptUpdate(context.get(), nullptr, &count, record.data(), header_bytes);
  ::EVP_EncryptUpdate(context.get(), &record[header_bytes], &count, reinterpret_cast<unsigned char*>(text.data()),
                      static_cast<int>(text.size()));
  ::EVP_EncryptFinal_ex(context.get(), &record[header_bytes] + count, &count);
  ::EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_AEAD_GET_TAG, kTagBytes, &record[record.size() - kTagBytes]);
  const auto bytes = std::as_bytes(std::span(record));
  return {bytes.begin(), bytes.end()};
}

struct SendKeyTest : ::testing::Test {
  std::shared_ptr<const TlsContext> context(std::vector<std::string> suites = {}, bool exports = true) {
    TlsSettings settings = test_settings();
    settings.cipher_suites = std::move(suites);
    settings.exports_send_keys = exports;
    return *TlsContext::create(settings, "SSL", clock);
  }
  ManualClock clock;
};

TEST_F(SendKeyTest, TheClientReadsARecordThatWasSealedWithTheKey) {
  for (const auto& [suite, cipher] : {std::pair("TLS_AES_128_GCM_SHA256", "aes-128-gcm"),
                                      {"TLS_AES_256_GCM_SHA384", "aes-256-gcm"},
                                      {"TLS_CHACHA20_POLY1305_SHA256", "chacha20-poly1305"}}) {
    TlsFilter filter(context({suite}));
    TestPeer peer;
    ASSERT_TRUE(peer.shake_hands(filter));
    const auto key = filter.take_send_key();
    ASSERT_TRUE(key) << suite;
    peer.give(seal(*key, cipher, "hello"));
    EXPECT_EQ(peer.step(), "hello") << suite;
    EXPECT_FALSE(filter.take_send_key()) << "a key is returned once";
  }
}

TEST_F(SendKeyTest, AResumedSessionHasAKeyToo) {
  const auto shared = context();
  TlsFilter first(shared);
  TestPeer peer;
  ASSERT_TRUE(peer.shake_hands(first));
  TlsFilter second(shared);
  TestPeer again({.session = ::SSL_get0_session(peer.ssl())});
  ASSERT_TRUE(again.shake_hands(second));
  ASSERT_TRUE(second.is_resumed());

  again.give(seal(*second.take_send_key(), "aes-128-gcm", "hello"));
  EXPECT_EQ(again.step(), "hello");
}

TEST_F(SendKeyTest, ThereIsNoneForTls12OrWithoutTheSetting) {
  for (const auto& [version, exports] : {std::pair(TLS1_2_VERSION, true), {TLS1_3_VERSION, false}}) {
    TlsFilter filter(context({}, exports));
    TestPeer peer({.version = version});
    ASSERT_TRUE(peer.shake_hands(filter));
    EXPECT_FALSE(filter.take_send_key());
  }
}

TEST_F(SendKeyTest, ThereIsNoneAfterTheFilterHasEncrypted) {
  TlsFilter filter(context());
  TestPeer peer;
  ASSERT_TRUE(peer.shake_hands(filter));
  OwnedBytes out;
  ASSERT_TRUE(filter.encrypt(as_bytes("hello"), out));
  EXPECT_FALSE(filter.take_send_key());
}

}  // namespace
}  // namespace muir::auth
