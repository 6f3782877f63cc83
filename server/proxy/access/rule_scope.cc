#include "server/proxy/access/rule_scope.h"

#include <algorithm>

#include "server/config/listeners/sasl_listener.h"
#include "server/tenancy/tenant/tenant_security.h"

namespace muir::server {

RuleScope::RuleScope(const BrokerConfig& config, const TenantSettings* tenant, const MetadataImage& access)
    : config_(config), tenant_(tenant), access_(access) {
  if (tenant == nullptr || tenant->security == nullptr) return;
  has_external_users_ = !tenant->security->authorities_digest().empty() || tenant->security->issuer() != nullptr;
}

void RuleScope::add_listener(std::string_view name, bool accepts_certificates) {
  has_listeners_ = true;
  const auto found = config_.sasl_of_listener.find(name);
  if (found == config_.sasl_of_listener.end()) {
    has_anonymous_ = true;
    has_external_users_ = has_external_users_ || accepts_certificates;
    return;
  }
  const SaslListenerConfig& sasl = *sasl_.emplace_back(found->second.get());
  has_external_users_ =
      has_external_users_ || sasl.plain_verifier || sasl.find("OAUTHBEARER") != nullptr || sasl.kerberos;
  if (const auto* plain = sasl.find("PLAIN"); plain != nullptr && plain->strimzi) has_external_users_ = true;
}

bool RuleScope::allows_if_no_acl_found() const {
  return tenant_ != nullptr ? tenant_->allow_everyone_if_no_acl_found : config_.allow_everyone_if_no_acl_found;
}

bool RuleScope::is_super_user(const std::string& name) const {
  const auth::Principal user{.name = name};
  if (tenant_ != nullptr) return std::ranges::count(tenant_->super_users, user) > 0;
  return std::ranges::count(config_.super_users, user.to_string()) > 0;
}

bool RuleScope::has_user(const std::string& name) const {
  const auth::Principal user{.name = name};
  if (has_anonymous_ && user == auth::Principal()) return true;
  if (sasl_.empty()) return false;
  if (tenant_ != nullptr && std::ranges::count(tenant_->principals, user) > 0) return true;
  const auto& scram = access_.scram.all();
  return scram.contains(ScramKey{1, name}) || scram.contains(ScramKey{2, name}) ||
         std::ranges::any_of(sasl_, [&name](const auto* sasl) { return sasl->plain_users.contains(name); });
}

bool RuleScope::has_mechanism(std::string_view mechanism) const {
  return std::ranges::any_of(
      sasl_, [mechanism](const auto* sasl) { return std::ranges::count(sasl->enabled, mechanism) > 0; });
}

}  // namespace muir::server
