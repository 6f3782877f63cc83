#include "server/net/handover.h"

#include <algorithm>
#include <utility>

#include "auth/sasl/scram_credential.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/request/client_proof.h"
#include "server/request/services.h"
#include "server/request/tenancy.h"
#include "server/tenancy/tenant/tenant_session.h"

namespace muir::server {
namespace {

// Chooses the tenant of an authenticated client again, by the rules for each request.  A new tenant with the name of a
// deleted one has another cluster id.
bool restore_tenant(Services& services, const PassedConnection& passed, Session& session) {
  if (session.tenancy == nullptr) return passed.tenant_cluster_id.empty();
  if (passed.sasl.mechanism == "OAUTHBEARER") session.tenancy->issuer_id.emplace();
  session.tenancy->is_by_address = passed.is_tenant_by_address;
  session.tenancy->is_own_user = passed.is_tenant_user;
  return attend_tenant(services, session).empty() && session.tenant != nullptr &&
         session.tenant->cluster_id() == passed.tenant_cluster_id;
}

// The state has no credential, so the connection depends on the user's present one.  Returns false if it needs one that
// does not exist.
bool restore_proof(Services& services, const PassedConnection& passed, Session& session) {
  const bool needs_credential = ends_with_credentials(session, closes_on_removal(services));
  if (passed.sasl.is_by_token) return !needs_credential;
  const auto scram = auth::parse_scram_mechanism(passed.sasl.mechanism);
  if (!scram && !(passed.sasl.mechanism == "PLAIN" && passed.is_tenant_user)) return true;
  const MetadataImagePtr users = has_users_of_tenant(session) ? session.tenant->access() : services.metadata.image();
  std::optional<std::int8_t> number;
  if (scram && needs_credential) number = static_cast<std::int8_t>(*scram);
  ClientProof::of(session).password = PasswordProof::current(users->scram, session.principal.name, number);
  session.proof->earlier_deletions = users->scram.deletions();
  return session.proof->password.has_value();
}

}  // namespace

std::optional<PassedConnection> PassedConnection::of(const Session& session) {
  if (speaks_tls(session.security_protocol) || session.is_closed || session.http) return std::nullopt;
  if (session.tenancy != nullptr && session.tenancy->delegated_from) return std::nullopt;
  // The next process could not tell whether the tenant still has the issuer that has verified the token.
  if (session.tenancy != nullptr && !session.tenancy->issuer_id.value_or("").empty()) return std::nullopt;
  if (session.access_token != nullptr) return std::nullopt;  // An authorizer may need it, and no secret is passed.
  PassedConnection passed;
  if (session.sasl != nullptr) {
    auto sasl = session.sasl->save();
    if (!sasl || sasl->principal.has_value() != session.is_authenticated) return std::nullopt;
    passed.sasl = std::move(*sasl);
  }
  passed.peer = {session.client_host, session.client_port};
  passed.client_software_name = session.client_software_name;
  passed.client_software_version = session.client_software_version;
  passed.muted_until = session.muted_until;
  if (session.is_authenticated && session.tenant != nullptr) {
    passed.tenant_cluster_id = session.tenant->cluster_id();
    passed.is_tenant_by_address = session.tenancy->is_by_address;
    passed.is_tenant_user = session.tenancy->is_own_user;
  }
  return passed;
}

bool PassedConnection::restore(Services& services, Session& session) const {
  session.client_software_name = client_software_name;
  session.client_software_version = client_software_version;
  session.muted_until = muted_until;
  if (session.sasl != nullptr) {
    if (!session.sasl->restore(sasl)) return false;
    if (!sasl.principal) return true;
    session.become(*sasl.principal);
    session.is_authenticated = true;
  }
  return session.is_authenticated && restore_tenant(services, *this, session) &&
         restore_proof(services, *this, session);
}

void Handover::keep_only(const std::vector<Endpoint>& endpoints) {
  const auto is_removed = [&](const PassedListener& listener) {
    return std::ranges::find(endpoints, listener.endpoint) == endpoints.end();
  };
  for (const PassedListener& listener : listeners)
    if (is_removed(listener)) closed += static_cast<std::int32_t>(listener.connections.size());
  std::erase_if(listeners, is_removed);
}

PassedListener Handover::take(const Endpoint& endpoint, const std::string& admission) {
  const auto found = std::ranges::find(listeners, endpoint, &PassedListener::endpoint);
  if (found == listeners.end()) return {};
  PassedListener listener = std::move(*found);
  listeners.erase(found);
  const bool is_same = listener.admission == admission;
  (is_same ? taken : closed) += static_cast<std::int32_t>(listener.connections.size());
  if (!is_same) listener.connections.clear();
  return listener;
}

}  // namespace muir::server
