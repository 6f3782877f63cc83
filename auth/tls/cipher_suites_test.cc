#include "auth/tls/cipher_suites.h"

#include <gtest/gtest.h>

#include "auth/tls/peer_testing.h"

namespace muir::auth {
namespace {

TEST(CipherSuites, Aes128GcmIsPreferred) {
  const ManualClock clock;
  for (const auto& [version, suite] :
       {std::pair(TLS1_3_VERSION, "TLS_AES_128_GCM_SHA256"), {TLS1_2_VERSION, "ECDHE-ECDSA-AES128-GCM-SHA256"}}) {
    TlsFilter filter(*TlsContext::create(test_settings(), "SSL", clock));
    TestPeer peer({.version = version});
    ASSERT_TRUE(peer.shake_hands(filter));
    EXPECT_STREQ(::SSL_get_cipher_name(peer.ssl()), suite);
  }
}

TEST(CipherSuites, ThePreferenceAddsNoSuiteThatWasRemoved) {
  const ContextPtr context(::SSL_CTX_new(::TLS_server_method()));
  ::SSL_CTX_set_ciphersuites(context.get(), "TLS_AES_256_GCM_SHA384");
  const int before = sk_SSL_CIPHER_num(::SSL_CTX_get_ciphers(context.get()));
  prefer_aes_128_in_tls13(context.get());
  EXPECT_EQ(sk_SSL_CIPHER_num(::SSL_CTX_get_ciphers(context.get())), before);
}

}  // namespace
}  // namespace muir::auth
