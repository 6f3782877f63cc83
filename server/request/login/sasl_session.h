#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "auth/acl/principal.h"
#include "auth/sasl/exchange.h"
#include "auth/sasl/scram_exchange.h"
#include "server/config/listeners/sasl_listener.h"
#include "wire/base/clock.h"
#include "wire/schema/api_key.h"

namespace muir::server {

// The state of the authentication on a connection of a SASL listener (KIP-43, KIP-152, KIP-368).  The client sends
// ApiVersions, SaslHandshake, then the exchange in SaslAuthenticate requests, or in raw tokens after a handshake of
// version 0.  It can authenticate again before its session expires, with the same mechanism and as the same principal.
// Pure; owner: the Session.
class SaslSession {
 public:
  // The state between two exchanges, for the next process of an upgrade in place.  It has no secret.
  struct Saved {
    bool were_versions_told = false;
    std::optional<auth::Principal> principal;  // Absent before the first authentication.
    std::string mechanism;
    bool is_by_token = false;
    std::optional<Instant> expires_at;
  };

  explicit SaslSession(std::shared_ptr<const SaslListenerConfig> config) : config_(std::move(config)) {}

  const SaslListenerConfig& config() const { return *config_; }

  // Returns a session without a login, for a client that may become another principal.
  std::shared_ptr<SaslSession> fresh() const { return std::make_shared<SaslSession>(config_); }

  // Returns why a request with this key may not be served now, or an empty text if it may.
  std::string_view refusal(wire::ApiKey key, Instant now) const;

  // Returns whether the next frame is a token of the mechanism, without a header.
  bool expects_raw_token() const { return phase_ == Phase::authenticate && !has_headers_; }
  bool expects_token() const { return phase_ == Phase::authenticate; }

  // Records that the client has received a successful ApiVersions response.
  void versions_told() {
    if (phase_ == Phase::versions_or_handshake) phase_ = Phase::handshake;
  }

  // Returns whether a SaslHandshake may begin an authentication now: the first, or another one while the session lasts
  // (KIP-368).
  bool takes_handshake(Instant now) const;

  // Begins an exchange after a SaslHandshake of `version` for an enabled mechanism.  `exchange` is null if the client
  // tried to change the mechanism during re-authentication; no request is served after that.
  void begin(std::string mechanism, std::int16_t version, std::unique_ptr<auth::SaslExchange> exchange, Instant now);

  bool may_change_to(std::string_view mechanism) const { return !principal_ || mechanism_ == mechanism; }

  const std::string& mechanism() const { return mechanism_; }
  std::string_view what() const { return began_again_at_ ? "re-authentication" : "authentication"; }
  auth::SaslExchange& exchange() { return *exchange_; }

  // Sets the delegation token that the client has named, for the exchange to find.
  void set_token(std::string id, auth::TokenCredential token) { token_.emplace(std::move(id), std::move(token)); }
  std::optional<auth::TokenCredential> token(std::string_view id) const {
    return token_ && token_->first == id ? std::optional(token_->second) : std::nullopt;
  }

  // Records that the exchange has authenticated `principal`.  Returns how long the session lasts in milliseconds, 0 for
  // no limit, or nothing if the connection belongs to another principal.
  std::optional<std::int64_t> complete(const auth::Principal& principal, const Clock& clock);

  // The identity of the last authentication.
  const auth::Identity& identity() const { return identity_; }
  const std::optional<auth::Principal>& principal() const { return principal_; }

  bool has_expired(Instant now) const { return expires_at_ && now >= *expires_at_; }

  // Returns when the last re-authentication began; nothing before the first.
  std::optional<Instant> began_again_at() const { return began_again_at_; }

  // Ends every wait for an authorization server, because the node stops.
  void end_waits() { may_wait_ = false; }
  bool may_wait() const { return may_wait_; }

  // Returns nothing during an exchange, and after the client has tried to change the mechanism.
  std::optional<Saved> save() const;

  // Gives a new session the saved state.  Returns false if the listener does not have its mechanism.
  bool restore(const Saved& saved);

 private:
  enum class Phase : std::uint8_t { versions_or_handshake, handshake, authenticate, done, mechanism_changed };

  std::shared_ptr<const SaslListenerConfig> config_;
  Phase phase_ = Phase::versions_or_handshake;
  std::string mechanism_;
  bool has_headers_ = false;
  bool may_wait_ = true;
  std::unique_ptr<auth::SaslExchange> exchange_;                        // While phase_ is authenticate.
  std::optional<std::pair<std::string, auth::TokenCredential>> token_;  // Secret.  Set while phase_ is authenticate.
  auth::Identity identity_;
  std::optional<auth::Principal> principal_;  // Set by the first authentication.
  std::optional<Instant> expires_at_;
  std::optional<Instant> began_again_at_;
};

}  // namespace muir::server
