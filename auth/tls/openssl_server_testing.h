#pragma once

#include <openssl/ssl.h>

#include "auth/tls/base/certificates_testing.h"
#include "auth/tls/base/openssl_handles.h"
#include "auth/tls/peer_testing.h"

namespace muir::auth {

// For tests: whether OpenSSL itself completes a handshake with such a client, on a server that allows all it can.  If
// not, the settings of this machine (openssl.cnf) forbid it, for Muir too.
inline bool openssl_serves(const TestPeer::Options& options) {
  const ContextPtr context(::SSL_CTX_new(::TLS_server_method()));
  ::SSL_CTX_set_security_level(context.get(), 0);
  ::SSL_CTX_set_cipher_list(context.get(), "ALL:@SECLEVEL=0");
  ::SSL_CTX_set_dh_auto(context.get(), 1);
  for (const bool is_rsa : {false, true}) {
    const TestCertificate own =
        make_certificate("localhost", nullptr, {}, is_rsa ? KeyPtr(::EVP_RSA_gen(2048)) : make_ec_key());
    ::SSL_CTX_use_certificate(context.get(), own.certificate.get());
    ::SSL_CTX_use_PrivateKey(context.get(), own.key.get());
  }
  const SslPtr server(::SSL_new(context.get()));
  ::SSL_set_bio(server.get(), ::BIO_new(::BIO_s_mem()), ::BIO_new(::BIO_s_mem()));
  ::SSL_set_accept_state(server.get());
  TestPeer client(options);
  for (int round = 0; round < 10 && !client.is_open(); ++round) {
    client.step();
    const OwnedBytes flight = client.take();
    if (!flight.empty()) ::BIO_write(::SSL_get_rbio(server.get()), flight.data(), static_cast<int>(flight.size()));
    ::SSL_do_handshake(server.get());
    ::ERR_clear_error();
    OwnedBytes reply(::BIO_ctrl_pending(::SSL_get_wbio(server.get())));
    if (!reply.empty()) ::BIO_read(::SSL_get_wbio(server.get()), reply.data(), static_cast<int>(reply.size()));
    client.give(reply);
    client.step();
  }
  return client.is_open();
}

}  // namespace muir::auth
