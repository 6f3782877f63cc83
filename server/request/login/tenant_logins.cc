#include "server/request/login/tenant_logins.h"

#include <algorithm>
#include <string>
#include <utility>

#include "server/request/services.h"
#include "server/runtime/pool.h"
#include "server/tenancy/quota/client_quota_manager.h"
#include "server/tenancy/quota/login_rates.h"
#include "server/tenancy/quota/tenant_budget.h"
#include "server/tenancy/tenant/tenant_session.h"

namespace muir::server {
namespace {

constexpr std::chrono::milliseconds kClosedCheckInterval{100};

// With more debt, requests would time out, their clients would log in again, and the debt would never end.
constexpr std::chrono::seconds kLoginDebtMax{1};

// Returns whether the login was counted.  One without a turn waits too, because its client would come back at once.
Task<bool> wait_for_login_turn(const Clock& clock, const Session& session, const Tenant& tenant, LoginRates& rates,
                               const std::string& key) {
  const std::int64_t rate = tenant.settings().limits.logins_per_second.value_or(LoginRates::kPerSecondDefault);
  const auto turn = rates.reserve(key, rate, clock.now());
  const Instant end = turn.value_or(clock.now() + LoginRates::kWaitMax);
  while (!session.is_closed && clock.now() < end) {
    const Instant next_check = clock.now() + kClosedCheckInterval;
    co_await sleep_until(std::min(end, next_check));
  }
  co_return turn.has_value();
}

std::string attempts_key(const Tenant& tenant, const Session& session) {
  return tenant.cluster_id() + session.client_host;
}

void charge_login(TenantBudget& budget, std::chrono::nanoseconds time, Instant now) {
  if (budget.cpu.debt(now) < kLoginDebtMax) {
    budget.charge(time, now);
  } else {
    budget.count_time(time);
  }
}

}  // namespace

Task<bool> wait_for_login_attempt(Services& services, Session& session, const Tenant& tenant) {
  TenantSession& tenancy = *session.tenancy;
  if (tenancy.listener == nullptr || std::exchange(tenancy.is_attempt_counted, true)) co_return true;
  const std::string key = attempts_key(tenant, session);
  const bool has_turn =
      co_await wait_for_login_turn(services.clock, session, tenant, tenancy.listener->logins->attempts, key);
  co_return has_turn && !session.is_closed;
}

Task<void> run_login_step(Services& services, Session& session, const Tenant& tenant, std::function<void()> step) {
  const std::shared_ptr<TenantBudget> budget = services.quotas.budget_of(tenant);
  const auto time = co_await services.login_pool.run_for(budget.get(), std::move(step));
  session.tenancy->login_time += time;
}

// A login counts either as an attempt or as a success.  Clients that have to wait also connect to other brokers, and
// abandon the slower connections.  If these shared a limit with the successes, the waiting would never end.
Task<bool> finish_tenant_login(Services& services, Session& session) {
  TenantSession& tenancy = *session.tenancy;
  const std::shared_ptr<const Tenant> tenant = tenancy.tenant;
  const bool was_attempt_counted = std::exchange(tenancy.is_attempt_counted, false);
  charge_login(*services.quotas.budget_of(*tenant), std::exchange(tenancy.login_time, {}), services.clock.now());
  if (tenancy.listener != nullptr) {
    LoginRates& rates = tenancy.listener->logins->successes;
    const bool has_turn = co_await wait_for_login_turn(services.clock, session, *tenant, rates, tenant->cluster_id());
    if (has_turn && session.is_closed && was_attempt_counted) rates.give_back(tenant->cluster_id());
    if (!has_turn || session.is_closed) co_return false;
    if (was_attempt_counted) tenancy.listener->logins->attempts.give_back(attempts_key(*tenant, session));
  }
  ++tenant->usage()->logins;
  tenant->usage()->note_change();
  co_return true;
}

}  // namespace muir::server
