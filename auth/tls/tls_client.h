#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "auth/tls/base/openssl_handles.h"
#include "auth/tls/base/tls_error.h"
#include "auth/tls/base/tls_settings.h"
#include "auth/tls/saved_sessions.h"
#include "auth/tls/stores/store_identity.h"
#include "auth/tls/trust/peer_trust.h"

namespace muir::auth {

// What TLS connections to servers share: this client's certificate, if it has one, and whom it trusts.
// Its settings never change.  Used from every thread at once; owned together by its connections.
class TlsClient {
 public:
  // Reads the stores, so it blocks.  Without a trust store the system's certificate authorities are trusted, as in
  // Java.  `checks_host` is false if ssl.endpoint.identification.algorithm is empty.
  static TlsResult<std::shared_ptr<const TlsClient>> create(const TlsSettings& settings, bool checks_host);

  // Returns the client's side of a connection to `host`, a name or an address, before its first byte.  An empty `host`
  // is compared with no certificate.  With a `port`, it resumes the last session with that server.  Null if memory is
  // short.
  SslPtr new_connection(const std::string& host, std::uint16_t port = 0) const;

  const TlsSettings& settings() const { return settings_; }

  // Checks whether this may take the place of `before` in a running node, by the rules of StoreIdentity.
  TlsResult<> check_successor_of(const TlsClient& before) const {
    return identity_.check_successor_of(before.identity_, before.settings_, settings_);
  }

 private:
  TlsClient(TlsSettings settings, bool checks_host)
      : settings_(std::move(settings)), checks_host_(checks_host), context_(::SSL_CTX_new(::TLS_client_method())) {}
  TlsResult<> set_trust(const TlsSettings& settings);
  TlsResult<> set_key(const TlsSettings& settings);

  const TlsSettings settings_;
  const bool checks_host_;
  std::optional<PeerTrust> trust_;  // Absent: the system's authorities.
  ContextPtr context_;
  StoreIdentity identity_;
  mutable SavedSessions sessions_;
};

}  // namespace muir::auth
