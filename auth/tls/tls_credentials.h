#pragma once

#include <memory>
#include <optional>
#include <string_view>

#include "auth/tls/base/tls_settings.h"
#include "auth/tls/client_hello.h"
#include "auth/tls/stores/store_contents.h"
#include "auth/tls/trust/peer_trust.h"
#include "auth/tls/trust/principal_mapper.h"
#include "auth/tls/trust/revocations.h"

namespace muir::auth {

// A server certificate, client CAs, or both, that replace those of the listener for some of its connections (ADR 122).
// A session that was created with these is resumed with no others.  Immutable; used from every shard.
class TlsCredentials {
 public:
  // The listener's setting applies where a text is empty.
  struct Texts {
    std::string_view key;                // ssl.keystore.key
    std::string_view certificate_chain;  // ssl.keystore.certificate.chain
    std::string_view authorities;        // ssl.truststore.certificates
    std::string_view mapping_rules;      // ssl.principal.mapping.rules
    std::optional<TlsSettings::ClientAuth> client_auth;
    std::string_view revocation_lists{};  // ssl.crl
  };

  // Takes about 1 ms for each certificate.  An error names the setting, and has no part of the key.
  static TlsResult<std::shared_ptr<const TlsCredentials>> create(const Texts& texts);

  // Gives them to a connection whose handshake is paused; they outlive it.  `is_login` says that no SASL follows, so
  // that CAs require a certificate by default.  Returns false if OpenSSL rejects them.
  bool install(SSL* connection, bool is_login) const;

  const PrincipalMapper* mapper() const { return mapper_ ? &*mapper_ : nullptr; }
  const Revocations* revocations() const { return revocations_.get(); }  // Null if there are no lists.
  const TlsSessionScope& session_scope() const { return session_scope_; }

 private:
  TlsResult<> read_key_entry(const Texts& texts);
  TlsResult<> read_authorities(const Texts& texts);

  std::optional<KeyEntry> key_;
  std::optional<PeerTrust> trust_;
  std::shared_ptr<const Revocations> revocations_;
  std::optional<PrincipalMapper> mapper_;
  std::optional<TlsSettings::ClientAuth> client_auth_;
  TlsSessionScope session_scope_{};
};

}  // namespace muir::auth
