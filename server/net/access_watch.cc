#include "server/net/access_watch.h"

#include <utility>

#include "auth/tls/trust/certificate_ids.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/net/current_tls.h"
#include "server/request/client_proof.h"
#include "server/request/login/sasl_session.h"
#include "server/request/services.h"
#include "server/request/tenancy.h"
#include "server/request/tenant_field.h"
#include "server/runtime/listener_shard.h"
#include "server/runtime/log.h"
#include "server/runtime/log_rate_limiter.h"
#include "server/tenancy/tenant/listener_marks.h"
#include "server/tenancy/tenant/tenant_cache.h"
#include "server/tenancy/tenant/tenant_session.h"
#include "server/transport/errc.h"

namespace muir::server {
namespace {

// The listener shard has no tenants.
const TenantSet* tenants_of_shard(const Services& services) {
  return services.tenants == nullptr || is_listener_shard(*Shard::current()) ? nullptr : services.tenants->current();
}

void end_access(Connection& connection, std::string_view why) {
  static thread_local LogRateLimiter limiter;
  if (why.empty() || connection.is_closed()) return;
  const Session& session = connection.session();
  if (limiter.admits(Shard::current()->clock().now())) {
    log_info("Closing connection: its access has ended", field("why", why), field("client", session.client()),
             field("listener", session.listener_name), tenant_field(session),
             field("principal", session.principal.to_string()), field("not_logged_before", limiter.left_out()));
  }
  connection.close(NetErrc::unauthenticated);
}

std::string_view lost_certificate(const ListenerTrust* trust, const Session& session, bool ends_with_authority) {
  if (trust == nullptr || session.proof == nullptr || session.proof->certificates.empty()) return {};
  const std::string_view ids = session.proof->certificates;
  if (trust->revocations && trust->revocations->includes_any(ids)) return kCertificateRevoked;
  const bool is_of_tenant = session.tenancy != nullptr && !session.tenancy->authorities_id.empty();
  if (!ends_with_authority || is_of_tenant || trust->anchors.contains(auth::anchor_in(ids))) return {};
  return "the CA of the client's certificate was removed";
}

bool is_same_issuer(const SaslListenerConfig& a, const SaslListenerConfig& b) {
  if (!a.oauth || !b.oauth) return !a.oauth && !b.oauth;
  return a.oauth->jwks_url == b.oauth->jwks_url && a.oauth->rules.issuer == b.oauth->rules.issuer &&
         a.oauth->rules.audiences == b.oauth->rules.audiences &&
         a.oauth->rules.subject_claim == b.oauth->rules.subject_claim;
}

// A connection keeps the SASL settings that it has begun with.
std::string_view lost_login(const SaslListenerConfig& now, const Session& session, bool ends_with_credential) {
  const SaslListenerConfig& before = session.sasl->config();
  if (&before == &now || !session.is_authenticated) return {};
  const std::string& mechanism = session.sasl->mechanism();
  if (ends_with_credential && now.find(mechanism) == nullptr) return "the SASL mechanism was removed";
  if (session.tenancy != nullptr && session.tenancy->is_own_user) return {};
  if (ends_with_credential && mechanism == "OAUTHBEARER" && !is_same_issuer(before, now))
    return "the token issuer was replaced";
  const auto was = before.plain_users.find(session.principal.name), is = now.plain_users.find(session.principal.name);
  if (mechanism != "PLAIN" || was == before.plain_users.end()) return {};
  if (is == now.plain_users.end()) return kUserDeleted;
  return ends_with_credential && is->second != was->second ? kPasswordRemoved : std::string_view();
}

}  // namespace

AccessWatch::AccessWatch(Services& services, boost::intrusive::list<Connection>& open)
    : services_(services), open_(open), closes_on_removal_(closes_on_removal(services)) {}

void AccessWatch::opened() {
  if (!is_armed()) Shard::current()->timers().arm(*this, services_.clock.now() + kInterval);
}

void AccessWatch::closed() {
  if (!open_.empty()) return;
  cancel();
  tls_ = nullptr;
  cluster_ = nullptr;
}

void AccessWatch::set_sasl_listeners(SaslListeners listeners) {
  sasl_ = std::move(listeners);
  has_new_sasl_ = true;
}

void AccessWatch::check(Connection& connection) const {
  const Session& session = connection.session();
  if (session.tenancy == nullptr && is_unserved(*services_.metadata.image(), services_.config, session.listener_name))
    end_access(connection, kUnservedListener);
  end_access(connection, lost_at_listener(session));
  // Before its login a client is checked with each request, and then learns why it is rejected.
  if (session.is_authenticated) end_access(connection, lost_at_tenant(session, 0));
}

bool AccessWatch::follow_listeners() {
  const auto before = std::exchange(tls_, services_.get<CurrentTls>().get());
  return std::exchange(has_new_sasl_, false) || before != tls_;
}

bool AccessWatch::follow_cluster() {
  const auto before = std::exchange(cluster_, services_.metadata.image());
  if (before == cluster_) return false;
  auto unserved = unserved_listeners(*cluster_, services_.config);
  const bool has_other_unserved = unserved != unserved_;
  unserved_ = std::move(unserved);
  return !before || has_other_unserved || before->scram.all() != cluster_->scram.all() ||
         before->delegation_tokens != cluster_->delegation_tokens;
}

void AccessWatch::end_unless_kept(Connection& connection, std::string_view why) {
  const ClientProof* const proof = connection.session().proof.get();
  if (!why.empty() && proof != nullptr && services_.clock.now() < proof->kept_until) {
    has_kept_ = true;
  } else {
    end_access(connection, why);
  }
}

void AccessWatch::fired() {
  const bool had_kept = std::exchange(has_kept_, false);
  const bool has_new_listeners = follow_listeners(), has_new_users = follow_cluster();
  const TenantSet* const tenants = tenants_of_shard(services_);
  const std::uint64_t seen = std::exchange(tenants_version_, tenants != nullptr ? tenants->logins_version() : 0);
  if (had_kept || has_new_listeners || has_new_users) {
    for (Connection& connection : open_) {
      const Session& session = connection.session();
      end_unless_kept(connection,
                      unserved_.contains(session.listener_name) ? kUnservedListener : lost_at_listener(session));
    }
  }
  if (had_kept || seen != tenants_version_)
    for (Connection& connection : open_)
      end_unless_kept(connection, lost_at_tenant(connection.session(), had_kept ? 0 : seen));
  Shard::current()->timers().arm(*this, services_.clock.now() + kInterval);
}

// The connections to a controller stay, because a node without one could not learn that a mistake has been corrected.
// A deleted user's first change closes its own.
std::string_view AccessWatch::lost_at_listener(const Session& session) const {
  const bool depends = ends_with_credentials(session, closes_on_removal_);
  std::string_view why;
  if (session.proof != nullptr && !session.proof->certificates.empty())
    why = lost_certificate(services_.get<CurrentTls>().get()->trust_of(session.listener_name), session, depends);
  if (!why.empty() || session.is_controller_listener) return why;
  const auto sasl = session.sasl != nullptr ? sasl_.find(session.listener_name) : sasl_.end();
  if (sasl != sasl_.end() && sasl->second != nullptr) why = lost_login(*sasl->second, session, depends);
  if (!why.empty() || !(depends || session.is_authenticated)) return why;
  return removed_from_cluster(*services_.metadata.image(), session, closes_on_removal_);
}

std::string_view AccessWatch::lost_at_tenant(const Session& session, std::uint64_t unchanged_until) const {
  if (session.tenancy == nullptr || session.tenancy->tenant == nullptr) return {};
  const TenantSet& tenants = *tenants_of_shard(services_);
  if (tenants.logins_version(session.tenancy->tenant->name()) <= unchanged_until) return {};
  // A login that has been admitted may still wait for its turn.
  const bool has_proved = session.sasl != nullptr && session.sasl->principal();
  const auth::Principal* const proved = has_proved ? &*session.sasl->principal() : &session.principal;
  if (session.is_authenticated) return lost_admission(tenants, session, proved);
  if (has_proved) return session.tenancy->was_active ? lost_admission(tenants, session, proved) : std::string_view();
  return lost_admission(tenants, session, nullptr);
}

}  // namespace muir::server
