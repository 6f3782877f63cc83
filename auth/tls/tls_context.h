#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "auth/acl/principal.h"
#include "auth/tls/base/openssl_handles.h"
#include "auth/tls/base/tls_settings.h"
#include "auth/tls/stores/key_choice.h"
#include "auth/tls/stores/store_contents.h"
#include "auth/tls/stores/store_identity.h"
#include "auth/tls/ticket_keys.h"
#include "auth/tls/trust/peer_trust.h"
#include "auth/tls/trust/principal_mapper.h"
#include "wire/base/clock.h"

namespace muir::auth {

// Returns OpenSSL's flags for ssl.client.auth.
int verify_mode(TlsSettings::ClientAuth auth);

// What all connections of one TLS listener share: its certificate, whom it trusts, its protocols and ciphers, its
// ticket keys.  Immutable: changed settings make a new one, and connections keep the one that they began with. Used
// from every shard at once; owned together by the listener and its connections.
class TlsContext {
 public:
  // Reads the stores, so it blocks: at start, or on the pool.  A sentence for the operator if anything is wrong.
  static TlsResult<std::shared_ptr<const TlsContext>> create(const TlsSettings& settings, std::string_view listener,
                                                             const Clock& clock);

  // The server's side of one connection, before its first byte.  Null when memory is short.
  SslPtr new_connection() const {
    SslPtr connection(::SSL_new(context_.get()));
    if (connection) ::SSL_set_accept_state(connection.get());
    return connection;
  }

  // Whom a connection whose handshake is done speaks for, as Kafka's DefaultKafkaPrincipalBuilder: ANONYMOUS without a
  // certificate; nothing when ssl.principal.mapping.rules do not know the certificate's name.  `rules` replace them.
  std::optional<Principal> principal_of(const SSL* connection, const PrincipalMapper* rules = nullptr) const;

  const TlsSettings& settings() const { return settings_; }

  // Whether there is a trust store, and no trusted certificate in it.
  bool has_empty_trust_store() const { return trust_ && trust_->is_empty(); }

  // Checks whether this may take the place of `before` on a running listener, by the rules of StoreIdentity.
  TlsResult<> check_successor_of(const TlsContext& before) const;

 private:
  TlsContext(TlsSettings settings, PrincipalMapper mapper, const Clock& clock);
  TlsResult<> set_protocols();
  void set_strength();
  TlsResult<> set_key();
  TlsResult<> use_keys(StoreContents store);
  TlsResult<> set_trust();
  void set_sessions(std::string_view listener);

  const TlsSettings settings_;
  const PrincipalMapper mapper_;
  TicketKeys ticket_keys_;
  std::optional<PeerTrust> trust_;  // None: the machine's own authorities.
  ContextPtr context_;
  StoreIdentity identity_;
  std::optional<KeyChoice> key_choice_;
};

}  // namespace muir::auth
