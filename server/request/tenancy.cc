#include "server/request/tenancy.h"

#include "server/metadata/image/metadata_image.h"
#include "server/request/client_proof.h"
#include "server/tenancy/tenant/tenant_cache.h"
#include "server/tenancy/tenant/tenant_security.h"
#include "server/tenancy/tenant/tenant_session.h"

namespace muir::server {
namespace {

constexpr std::string_view kDeleted = "This cluster has been deleted.";

void use(Session& session, std::shared_ptr<const Tenant> tenant) {
  if (tenant.get() == session.tenant) return;
  session.tenant = tenant.get();
  session.tenancy->tenant = std::move(tenant);
  session.recently_allowed.forget();
}

const TenantSecurity* security_of(const Tenant* tenant) {
  return tenant == nullptr ? nullptr : tenant->settings().security.get();
}

// The cluster id differs between tenants, also between a deleted one and a new one of the same name.
std::string verifier_id(const Tenant& tenant, const std::string& digest) {
  return digest.empty() ? digest : tenant.cluster_id() + digest;
}

// `owner` has the address of the connection now, and may be null.
bool has_same_verifiers(const Session& session, const Tenant* owner) {
  const TenantSession& tenancy = *session.tenancy;
  if (tenancy.delegated_from) return true;  // The console has verified a password.
  if (speaks_tls(session.security_protocol) && tenancy.authorities_id != authorities_id_of(owner)) return false;
  return !tenancy.issuer_id || *tenancy.issuer_id == issuer_id_of(owner);
}

bool is_revoked_by(const Tenant* owner, const Session& session) {
  const TenantSecurity* const security = security_of(owner);
  return security != nullptr && session.proof != nullptr && security->revokes(session.proof->certificates);
}

bool has_lost_password(const Tenant& tenant, const Session& session) {
  if (session.proof == nullptr || !session.proof->password || !has_users_of_tenant(session)) return false;
  return !session.proof->password->holds_in(tenant.access()->scram);
}

using TenantVerdict = BasicResult<TenantSet::Choice, std::string_view>;

// Finds the tenant of an authenticated client.  A connection never moves from one tenant to another.
TenantVerdict find_admitting(const TenantSet& tenants, const Session& session, const auth::Principal& principal) {
  const TenantSession& tenancy = *session.tenancy;
  const TenantSet::Choice by_address = tenancy.delegated_from
                                           ? TenantSet::Choice{tenants.find(tenancy.tenant->name()), true}
                                           : tenants.by_address(session.listener_name, session.server_name);
  if (!has_same_verifiers(session, by_address.tenant.get())) return kSecurityChanged;
  if (!tenancy.delegated_from && is_revoked_by(by_address.tenant.get(), session)) return kCertificateRevoked;
  const std::shared_ptr<const Tenant> tenant = by_address.tenant ? by_address.tenant : tenants.by_principal(principal);
  const bool is_own_user = tenancy.is_own_user && by_address.tenant;
  if (!tenant || !(by_address.is_by_listener || is_own_user || tenant->admits(principal))) return kNotOfThisTenant;
  if (tenancy.tenant && tenancy.tenant->cluster_id() != tenant->cluster_id()) return kNotOfThisTenant;
  if (!is_in_networks(*tenant, session)) return kNotInNetworks;
  if (tenant->settings().state == TenantState::deleting) return kDeleted;
  if (has_lost_password(*tenant, session)) return kPasswordRemoved;
  if (tenancy.was_active && !tenant->is_active()) return kTenantSuspended;
  return TenantSet::Choice{tenant, by_address.is_by_listener};
}

// Before the login, only the address is known.  It may have no tenant.
TenantVerdict find_by_address(const TenantSet& tenants, const Session& session) {
  TenantSet::Choice choice = tenants.by_address(session.listener_name, session.server_name);
  const Tenant* const tenant = choice.tenant.get();
  // A login in progress must not be finished with the users of one tenant and then count for another.
  const bool has_begun = session.tenancy->version != 0;
  const bool is_same = tenant != nullptr
                           ? session.tenant != nullptr && session.tenant->cluster_id() == tenant->cluster_id()
                           : session.tenant == nullptr;
  if (has_begun && !is_same) return kNotOfThisTenant;
  if (!has_same_verifiers(session, tenant)) return kSecurityChanged;
  if (is_revoked_by(tenant, session)) return kCertificateRevoked;
  if (tenant != nullptr && !is_in_networks(*tenant, session)) return kNotInNetworks;
  return choice;
}

std::string_view choose(const TenantSet& tenants, Session& session, const auth::Principal& principal) {
  const TenantVerdict choice = find_admitting(tenants, session, principal);
  if (!choice) return choice.error();
  if (!session.tenancy->count_connection(*choice->tenant, choice->is_by_listener)) return kTooManyConnections;
  session.tenancy->was_active = choice->tenant->is_active();
  use(session, choice->tenant);
  return {};
}

std::string_view choose_by_address(const TenantSet& tenants, Session& session) {
  const TenantVerdict choice = find_by_address(tenants, session);
  if (!choice) return choice.error();
  session.tenancy->is_by_address = choice->tenant != nullptr;
  use(session, choice->tenant);
  return {};
}

}  // namespace

std::string_view attend_tenant(Services& services, Session& session) {
  if (session.tenancy == nullptr) {
    if (!services.tenants->has_listener(session.listener_name)) return {};
    session.tenancy = std::make_shared<TenantSession>();
  }
  TenantSession& tenancy = *session.tenancy;
  const TenantSet* const tenants = services.tenants->current();
  if (tenants == nullptr) return kTenantsNotLoaded;
  if (tenancy.version == tenants->version()) return {};
  const std::string_view refusal =
      session.is_authenticated ? choose(*tenants, session, session.principal) : choose_by_address(*tenants, session);
  if (!refusal.empty()) return refusal;
  tenancy.version = tenants->version();
  // Only a failed login has a message that every client shows, so these clients have to log in again.
  const bool can_be_told = session.is_authenticated && session.sasl != nullptr;
  return can_be_told && !session.tenant->is_active() ? kTenantSuspended : std::string_view();
}

std::string_view admit_to_tenant(Services& services, Session& session, const auth::Principal& principal,
                                 bool is_own_user) {
  if (session.tenancy == nullptr) return {};
  session.tenancy->is_own_user = is_own_user && session.tenancy->is_by_address;
  const TenantSet* const tenants = services.tenants->current();
  // The tenants may have changed while the password was checked.
  std::string_view refusal = session.is_authenticated ? std::string_view() : choose_by_address(*tenants, session);
  if (refusal.empty()) refusal = choose(*tenants, session, principal);
  return refusal.empty() && !session.tenant->is_active() ? kTenantSuspended : refusal;
}

std::string_view lost_admission(const TenantSet& tenants, const Session& session, const auth::Principal* proved) {
  const TenantVerdict choice =
      proved != nullptr ? find_admitting(tenants, session, *proved) : find_by_address(tenants, session);
  if (!choice) return choice.error();
  if (proved != nullptr || !choice->tenant) return {};
  if (session.tenancy->tenant->is_active() && !choice->tenant->is_active()) return kTenantSuspended;
  return has_lost_password(*choice->tenant, session) ? kPasswordRemoved : std::string_view();
}

bool has_tenant_by_address(const Session& session) {
  return session.tenancy != nullptr && session.tenancy->is_by_address;
}

bool is_in_networks(const Tenant& tenant, const Session& session) {
  const TenantSecurity* const security = security_of(&tenant);
  return security == nullptr || security->allows_address(session.client_host);
}

std::string authorities_id_of(const Tenant* tenant) {
  const TenantSecurity* const security = security_of(tenant);
  return security == nullptr ? std::string() : verifier_id(*tenant, security->authorities_digest());
}

std::string issuer_id_of(const Tenant* tenant) {
  const TenantSecurity* const security = security_of(tenant);
  return security == nullptr ? std::string() : verifier_id(*tenant, security->issuer_digest());
}

}  // namespace muir::server
