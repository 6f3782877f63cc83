#include "server/request/tenancy.h"

#include "server/tenancy/tenant/tenant_cache.h"
#include "server/tenancy/tenant/tenant_session.h"

namespace muir::server {
namespace {

constexpr std::string_view kNotLoaded = "the tenants are not loaded yet";
constexpr std::string_view kDeleted = "This cluster has been deleted.";
constexpr std::string_view kTooManyConnections = "This cluster has reached its limit of connections.";

void use(Session& session, std::shared_ptr<const Tenant> tenant) {
  if (tenant.get() == session.tenant) return;
  session.tenant = tenant.get();
  session.tenancy->tenant = std::move(tenant);
  session.recently_allowed.forget();
}

// Chooses the tenant for an authenticated client.  A connection never moves from one tenant to another.
std::string_view choose(const TenantSet& tenants, Session& session, const auth::Principal& principal) {
  TenantSession& tenancy = *session.tenancy;
  const TenantSet::Choice by_address = tenants.by_address(session.listener_name, session.server_name);
  const std::shared_ptr<const Tenant> tenant = by_address.tenant ? by_address.tenant : tenants.by_principal(principal);
  const bool is_own_user = tenancy.is_own_user && by_address.tenant;
  if (!tenant || !(by_address.is_by_listener || is_own_user || tenant->admits(principal))) return kNotOfThisTenant;
  if (tenancy.tenant && tenancy.tenant->cluster_id() != tenant->cluster_id()) return kNotOfThisTenant;
  if (tenant->settings().state == TenantState::deleting) return kDeleted;
  if (!tenancy.count_connection(*tenant)) return kTooManyConnections;
  use(session, tenant);
  return {};
}

// Before the login, only the address is known.
std::string_view choose_by_address(const TenantSet& tenants, Session& session) {
  std::shared_ptr<const Tenant> tenant = tenants.by_address(session.listener_name, session.server_name).tenant;
  // A login in progress must not be finished with the users of one tenant and then count for another.
  const bool has_begun = session.tenancy->version != 0;
  const bool is_same = tenant ? session.tenant != nullptr && session.tenant->cluster_id() == tenant->cluster_id()
                              : session.tenant == nullptr;
  if (has_begun && !is_same) return kNotOfThisTenant;
  session.tenancy->is_by_address = tenant != nullptr;
  use(session, std::move(tenant));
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
  if (tenants == nullptr) return kNotLoaded;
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
                                 bool is_by_scram) {
  if (session.tenancy == nullptr) return {};
  session.tenancy->is_own_user = is_by_scram && session.tenancy->is_by_address;
  const TenantSet* const tenants = services.tenants->current();
  // The tenants may have changed while the password was checked.
  std::string_view refusal = session.is_authenticated ? std::string_view() : choose_by_address(*tenants, session);
  if (refusal.empty()) refusal = choose(*tenants, session, principal);
  return refusal.empty() && !session.tenant->is_active() ? kTenantSuspended : refusal;
}

bool has_tenant_by_address(const Session& session) {
  return session.tenancy != nullptr && session.tenancy->is_by_address;
}

}  // namespace muir::server
