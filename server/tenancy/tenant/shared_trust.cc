#include "server/tenancy/tenant/shared_trust.h"

#include <algorithm>

#include <fmt/format.h>

#include "auth/sasl/jwt.h"
#include "server/config/broker_config.h"
#include "server/config/tenant_trust.h"
#include "server/tenancy/tenant/tenant_security.h"

namespace muir::server {
namespace {

bool shares_users_with(const TenantSettings& own, const TenantSettings& other) {
  return std::ranges::any_of(own.principals, [&other](const auth::Principal& one) {
    return one.type == kTenantPrincipalType && (one.name == other.name || one.name == "*");
  });
}

// Returns whether both have security settings, and the operator has not said that they share their users.
bool must_stay_apart(const TenantSettings& own, const TenantSettings& other) {
  return own.security && other.security && own.name != other.name && own.state != TenantState::deleting &&
         other.state != TenantState::deleting && !shares_users_with(own, other) && !shares_users_with(other, own);
}

template <class Claims>
std::string ambiguity(const TenantSet& tenants, const Tenant& own, std::string_view credential, const Claims& claims) {
  for (const auto& [name, other] : tenants.all()) {
    if (!must_stay_apart(own.settings(), other->settings()) || !claims(*other->settings().security)) continue;
    return fmt::format("the tenants {} and {} both accept this {}. {}", own.name(), name, credential,
                       kSharedTrustRemedy);
  }
  return {};
}

}  // namespace

ConfigResult<> check_trust_is_own(const TenantSet& tenants, const TenantSettings* before, const TenantSettings& wanted,
                                  const BrokerConfig& broker) {
  if (!wanted.security || (wanted.security->issuer() == nullptr && wanted.security->authorities_digest().empty()))
    return {};
  const bool with_certificates = has_certificate_logins(broker.value("muir.tenants.listeners").value_or(""),
                                                        broker.value("listener.security.protocol.map").value_or(""));
  const auto shared = [with_certificates](const TenantSettings& own, const TenantSettings& other) {
    return must_stay_apart(own, other) ? own.security->trust().shared_with(other.security->trust(), with_certificates)
                                       : "";
  };
  for (const auto& [name, other] : tenants.all()) {
    const std::string_view what = shared(wanted, other->settings());
    if (what.empty() || (before != nullptr && shared(*before, other->settings()) == what)) continue;
    return invalid_config(
        fmt::format("The tenants {} and {} would have the same {}, so the clients of one could use the other. {}",
                    wanted.name, name, what, kSharedTrustRemedy));
  }
  return {};
}

std::string ambiguity_of_token(const TenantSet& tenants, const Tenant& own, std::string_view token,
                               std::int64_t now_ms) {
  const TenantSecurity& security = *own.settings().security;
  return ambiguity(tenants, own, "token", [&](const TenantSecurity& other) {
    if (other.issuer() == nullptr || !security.trust().accepts_tokens_of(other.trust())) return false;
    const auto keys = (security.trust().has_same_keys_url(other.trust()) ? security : other).issuer()->keys->keys();
    return keys != nullptr && auth::verify_jwt(token, *keys, other.issuer()->rules, now_ms).has_value();
  });
}

std::string ambiguity_of_certificate(const TenantSet& tenants, const Tenant& own, std::string_view ids) {
  return ambiguity(tenants, own, "certificate", [&](const TenantSecurity& other) {
    return other.trust().has_authority_in(ids) &&
           own.settings().security->trust().accepts_certificates_of(other.trust());
  });
}

}  // namespace muir::server
