#pragma once

#include <span>
#include <vector>

#include "auth/tls/base/openssl_handles.h"
#include "auth/tls/trust/certificate_path.h"

namespace muir::auth {

// The certificates of a trust store, and whether those of a peer lead to one of them.  It finds the path as the trust
// manager of Java 17 does (ADR 107).  OpenSSL's own search stops at the first issuer that has the right name.
// Immutable; used from every shard at once.
class PeerTrust {
 public:
  PeerTrust(std::vector<CertificatePtr> trusted, Strength strength, Peer peer = Peer::client)
      : trusted_(std::move(trusted)), strength_(strength), peer_(peer) {}

  // Makes the connections of `context` check their peers' certificates with this, which must live as long.  A host that
  // a connection expects is compared too.
  void install(SSL_CTX* context) const;

  // Makes the connections of `context` trust the authorities of the machine.
  static void install_system_authorities(SSL_CTX* context);

  // Replaces what one of these two has installed, for one connection of a server, which also names these certificates
  // to its client.  Returns false if memory is short.
  bool install(SSL* connection) const;

  // `chain` is what the peer has sent, its own certificate first.  Returns X509_V_OK, or OpenSSL's code of the error.
  int verify(std::span<X509* const> chain) const;

  bool is_empty() const { return trusted_.empty(); }

 private:
  class Search;

  std::vector<CertificatePtr> trusted_;
  const Strength strength_;
  const Peer peer_;
};

}  // namespace muir::auth
