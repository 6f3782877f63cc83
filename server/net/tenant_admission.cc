#include "server/net/tenant_admission.h"

#include <algorithm>
#include <functional>

#include <sys/resource.h>

#include "server/config/machine/memory_share.h"
#include "server/request/client_proof.h"
#include "server/request/login/tenant_logins.h"
#include "server/request/tenancy.h"
#include "server/runtime/log.h"
#include "server/runtime/log_rate_limiter.h"
#include "server/runtime/metrics/shard_metrics.h"
#include "server/tenancy/audit/audit_log.h"
#include "server/tenancy/quota/client_quota_manager.h"
#include "server/tenancy/quota/login_rates.h"
#include "server/tenancy/quota/tenant_budget.h"
#include "server/tenancy/tenant/shared_trust.h"
#include "server/tenancy/tenant/tenant_cache.h"
#include "server/tenancy/tenant/tenant_security.h"
#include "server/tenancy/tenant/tenant_session.h"
#include "server/transport/errc.h"
#include "server/transport/handshake_queue.h"

namespace muir::server {
namespace {

// Half of the descriptors are for the files of a broker, or for the upstream connections of a proxy.
std::int32_t affordable_connections() {
  constexpr std::int64_t kMemoryPerConnection = 64 * 1024;
  rlimit descriptors{RLIM_INFINITY, RLIM_INFINITY};
  ::getrlimit(RLIMIT_NOFILE, &descriptors);
  const auto by_memory = static_cast<rlim_t>(memory_of_this_process() / kMemoryPerConnection);
  return static_cast<std::int32_t>(std::min<rlim_t>({descriptors.rlim_cur / 2, by_memory, INT32_MAX}));
}

// The client gets no TLS alert, because a Java client never tries again after one.
Error reject_handshake(const Session& session, const Tenant* tenant, std::string_view why) {
  static thread_local LogRateLimiter limiter;
  if (session.is_closed) return NetErrc::closed_by_us;
  count_event(session.listener_name, ChannelEvent::failed_logins);
  if (limiter.admits(Shard::current()->clock().now())) {
    log_info("Rejected a TLS connection", field("why", why), field("client", session.client()),
             field("listener", session.listener_name), tenant != nullptr ? field("tenant", tenant->name()) : LogField{},
             field("not_logged_before", limiter.left_out()));
  }
  return NetErrc::closed_by_us;
}

}  // namespace

TenantAdmission::TenantAdmission(Services& services)
    : services_(services), connections_max_(affordable_connections()), logins_(std::make_shared<TenantLoginRates>()) {}

void TenantAdmission::prepare(Session& session, const ConnectionQuota& quota) {
  std::shared_ptr<TenantListener>& listener = listeners_[session.listener_name];
  if (listener == nullptr) {
    listener = std::make_shared<TenantListener>();
    listener->logins = logins_;
  }
  session.tenancy = std::make_shared<TenantSession>();
  session.tenancy->listener = listener;
  publish_room(quota);
}

void TenantAdmission::publish_room(const ConnectionQuota& quota) {
  for (const auto& [name, listener] : listeners_) {
    listener->free_in_process = std::min(quota.room(), connections_max_ - quota.size());
    listener->free_in_listener = quota.room_in(name);
  }
}

Task<Result<auth::Principal>> TenantAdmission::handshake(Session& session, Transport& transport) const {
  Result<> step = co_await transport.read_client_hello();
  if (step) step = co_await choose_credentials(session, transport);
  if (!step) co_return step.error();
  auto proved = co_await transport.handshake();
  TenantSession& tenancy = *session.tenancy;
  tenancy.login_time += transport.handshake_time();
  if (proved && !speaks_sasl(session.security_protocol))
    tenancy.is_own_user = !tenancy.authorities_id.empty() && transport.has_peer_certificate();
  co_return proved;
}

Task<Result<>> TenantAdmission::choose_credentials(Session& session, Transport& transport) const {
  const TenantSet* const tenants = services_.tenants->current();
  if (tenants == nullptr) co_return reject_handshake(session, nullptr, kTenantsNotLoaded);
  const auto tenant = tenants->by_address(session.listener_name, transport.server_name()).tenant;
  if (tenant == nullptr) co_return ok();
  if (!is_in_networks(*tenant, session)) co_return reject_handshake(session, tenant.get(), kNotInNetworks);
  const bool has_turn = co_await wait_for_login_attempt(services_, session, *tenant);
  if (!has_turn) co_return reject_handshake(session, tenant.get(), kTooManyLogins);
  set_handshake_owner(transport, services_.quotas.budget_of(*tenant));

  const TenantSecurity* const security = tenant->settings().security.get();
  if (security == nullptr || !security->has_credentials()) co_return ok();
  const std::function<void()> load = [security] { static_cast<void>(security->credentials()); };
  if (!security->has_loaded_credentials()) co_await run_login_step(services_, session, *tenant, load);
  const TenantSecurity::Credentials& credentials = security->credentials();
  if (!credentials) co_return reject_handshake(session, tenant.get(), credentials.error().message);
  session.tenancy->authorities_id = authorities_id_of(tenant.get());
  transport.use_credentials(*credentials, !speaks_sasl(session.security_protocol));
  co_return ok();
}

Task<Result<>> TenantAdmission::finish_login(Session& session) const {
  attend_tenant(services_, session);
  if (session.tenant == nullptr) co_return ok();  // Its first request is rejected.
  if (session.tenancy->is_own_user) {
    const TenantSet tenants = *services_.tenants->current();
    std::string why;
    const std::function<void()> compare = [&] {
      why = ambiguity_of_certificate(tenants, *session.tenant, session.proof->certificates);
    };
    co_await run_login_step(services_, session, *session.tenant, compare);
    if (!why.empty()) co_return reject_handshake(session, session.tenant, why);
  }
  const bool has_turn = co_await finish_tenant_login(services_, session);
  if (!has_turn) co_return reject_handshake(session, session.tenant, kTooManyLogins);
  services_.audit.attempted_login(*session.tenant, {session.principal.name, session.client_host, "SSL"});
  co_return ok();
}

}  // namespace muir::server
