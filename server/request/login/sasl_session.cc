#include "server/request/login/sasl_session.h"

#include <algorithm>
#include <utility>

namespace muir::server {
namespace {

using wire::ApiKey;

// The minimum time between two re-authentications.  An earlier SaslHandshake gets the same response as one that is not
// allowed.
constexpr std::chrono::seconds kReauthenticationMin{1};

}  // namespace

std::string_view SaslSession::refusal(ApiKey key, Instant now) const {
  switch (phase_) {
    case Phase::versions_or_handshake:
      if (key == ApiKey::API_VERSIONS || key == ApiKey::SASL_HANDSHAKE) return {};
      return "connection is not authenticated";
    case Phase::handshake:
      return key == ApiKey::SASL_HANDSHAKE ? std::string_view() : "connection is not authenticated";
    case Phase::authenticate:
      // The API handlers return an error for all but the first.
      if (key == ApiKey::SASL_AUTHENTICATE || key == ApiKey::SASL_HANDSHAKE || key == ApiKey::API_VERSIONS) return {};
      return "SASL authentication is in progress";
    case Phase::mechanism_changed:
      return "the SASL mechanism must not change during re-authentication";
    case Phase::done:
      if (key == ApiKey::SASL_HANDSHAKE || !expires_at_ || now < *expires_at_) return {};
      return "the SASL session has expired";
  }
  return "SASL session is in an unknown state";
}

bool SaslSession::takes_handshake(Instant now) const {
  if (phase_ == Phase::versions_or_handshake || phase_ == Phase::handshake) return true;
  if (phase_ != Phase::done || !expires_at_) return false;
  return !began_again_at_ || now - *began_again_at_ >= kReauthenticationMin;
}

void SaslSession::begin(std::string mechanism, std::int16_t version, std::unique_ptr<auth::SaslExchange> exchange,
                        Instant now) {
  if (principal_) began_again_at_ = now;
  if (exchange == nullptr) {
    phase_ = Phase::mechanism_changed;
    return;
  }
  mechanism_ = std::move(mechanism);
  has_headers_ = version >= 1;
  exchange_ = std::move(exchange);
  phase_ = Phase::authenticate;
}

std::optional<std::int64_t> SaslSession::complete(const auth::Principal& principal, const Clock& clock) {
  if (principal_ && *principal_ != principal) return std::nullopt;
  principal_ = principal;
  identity_ = exchange_->identity();
  exchange_.reset();
  token_.reset();
  phase_ = Phase::done;
  const std::int64_t max_reauth = config_->find(mechanism_)->max_reauth.count();
  expires_at_.reset();
  if (!identity_.expires_at_ms && max_reauth <= 0) return 0;
  std::int64_t lifetime = max_reauth;
  if (identity_.expires_at_ms) {
    const std::int64_t left = *identity_.expires_at_ms - clock.wall_ms();
    lifetime = max_reauth > 0 ? std::min(left, max_reauth) : left;
  }
  lifetime = std::max<std::int64_t>(lifetime, 0);
  // Limits the lifetime, so that the sum does not overflow the clock.
  constexpr std::int64_t kLifetimeMax = std::int64_t{1} << 42;
  expires_at_ = clock.now() + std::chrono::milliseconds(std::min(lifetime, kLifetimeMax));
  return lifetime;
}

std::optional<SaslSession::Saved> SaslSession::save() const {
  if (phase_ == Phase::authenticate || phase_ == Phase::mechanism_changed) return std::nullopt;
  return Saved{phase_ == Phase::handshake, principal_, mechanism_, identity_.is_by_token, expires_at_};
}

bool SaslSession::restore(const Saved& saved) {
  if (!saved.principal) {
    if (saved.were_versions_told) versions_told();
    return true;
  }
  if (config_->find(saved.mechanism) == nullptr) return false;
  phase_ = Phase::done;
  mechanism_ = saved.mechanism;
  principal_ = saved.principal;
  identity_ = {saved.principal->name, std::nullopt, saved.is_by_token};
  expires_at_ = saved.expires_at;
  return true;
}

}  // namespace muir::server
