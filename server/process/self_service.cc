#include "server/process/self_service.h"

#include <algorithm>
#include <utility>

#include "server/client/admin/tenant_client.h"
#include "server/client/connection/detour.h"
#include "server/config/config_text.h"
#include "server/metadata/metadata_image.h"
#include "server/runtime/log.h"
#include "server/tenancy/audit/audit_log.h"
#include "server/tenancy/quota/client_quota_manager.h"
#include "server/tenancy/quota/tenant_budget.h"
#include "server/tenancy/tenant/tenant_cache.h"
#include "server/tenancy/tenant/tenant_security.h"

namespace muir::server {
namespace {

constexpr std::chrono::seconds kTenantApiTimeMax{30};

// Returns the tenant's own listener, or else a shared one.  A tenant with host names prefers one with TLS.
std::string listener_shown_to(const Tenant& tenant, const TenantCache& tenants, const BrokerConfig& config) {
  const bool has_names = !tenant.settings().server_names.empty() || !tenant.settings().advertised_host.empty();
  const Endpoint* shared = nullptr;
  for (const Endpoint& listener : config.broker_listeners) {
    if (!tenants.has_listener(listener.listener_name)) continue;
    const auto owner = tenants.current()->by_address(listener.listener_name, "").tenant;
    if (owner.get() == &tenant) return listener.listener_name;
    if (!owner && (shared == nullptr || (has_names && !speaks_tls(shared->security_protocol)))) shared = &listener;
  }
  return shared == nullptr ? "" : shared->listener_name;
}

// A password is not enough for a tenant that requires client certificates.
bool may_log_in_from(const Tenant& tenant, const std::string& peer) {
  if (tenant.settings().state == TenantState::deleting) return false;
  const TenantSecurity* const security = tenant.settings().security.get();
  if (security == nullptr) return true;
  const auto client_auth = security->keys().find("ssl.client.auth");
  return security->allows_address(peer) &&
         (client_auth == security->keys().end() || to_lower(client_auth->second) != "required");
}

}  // namespace

SelfService::SelfService(MetricSources sources, const MetricsCollector& collector, bool is_writable, Scrape scrape)
    : sources_(std::move(sources)), collector_(collector), is_writable_(is_writable), scrape_(std::move(scrape)) {}

Task<void> SelfService::find_tenant(std::string_view name, User& user) const {
  const TenantCache& tenants = *sources_.services.tenants;
  user.are_tenants_loaded = tenants.current() != nullptr;
  if (user.are_tenants_loaded) user.tenant = tenants.current()->find(name);
  if (user.tenant) user.listener = listener_shown_to(*user.tenant, tenants, sources_.services.config);
  co_return;
}

BasicResult<HttpHandler, HttpResponse> SelfService::log_in(const BasicCredentials& given, const std::string& peer) {
  using enum TenantPasswords::Verdict;
  const std::size_t at = given.name.rfind('@');
  if (at == std::string::npos || given.password.empty()) return login_required();
  User user{.name = given.name.substr(0, at)};
  const std::string_view tenant_name = std::string_view(given.name).substr(at + 1);
  sources_.run_on(*sources_.services.shards.front(), [&] { return find_tenant(tenant_name, user); });
  if (!user.are_tenants_loaded) return HttpResponse{.status = 503, .body = "starting\n"};
  const Tenant* const tenant = user.tenant && may_log_in_from(*user.tenant, peer) ? user.tenant.get() : nullptr;
  const auto verdict = passwords_.check(tenant, user.name, given.password, peer);
  if (verdict == too_frequent) return too_many_requests("There are too many attempts to log in from this address.");
  if (tenant != nullptr && verdict != right_again)
    sources_.services.audit.attempted_login(*tenant,
                                            {user.name, peer, "HTTP", verdict == wrong ? "Authentication failed" : ""});
  if (verdict == wrong) return login_required();
  return HttpHandler([this, known = std::move(user)](const HttpRequest& request) { return respond(known, request); });
}

HttpResponse SelfService::respond(const User& user, const HttpRequest& request) {
  const Tenant& tenant = *user.tenant;
  if (!tenant.is_active()) return {.status = 403, .body = std::string(kTenantSuspended) + "\n"};
  // A browser requests all files of the console at once.
  if (request.path.empty() || request.path.front() == "console")
    return console_handler({.tenant = tenant.name()})(request);
  auto turn = requests_.enter(tenant.name());
  if (!turn) return too_many_requests("Too many requests for this cluster are in progress.");
  const auth::Principal principal{"User", user.name};
  const bool is_scrape = request.path.size() == 1 && request.path.front() == "metrics";
  HttpResponse response = is_scrape ? scrape_(request, tenant, {principal, request.peer}) : call_api(user, request);
  response.held = std::move(turn);  // A client that does not read holds the memory of the response.
  return response;
}

HttpResponse SelfService::call_api(const User& user, const HttpRequest& request) {
  const Tenant& tenant = *user.tenant;
  const Services& services = sources_.services;
  const auto budget = services.quotas.budget_of(tenant);
  const auto began = CpuAccount::thread_time();
  ConsoleSettings settings{.is_writable = is_writable_,
                           .cluster_id = tenant.cluster_id(),
                           .authorizer = tenant.authorizer(),
                           .tenant = tenant.name()};
  connect_console(user, request.peer, settings);
  HttpResponse response = console_handler(std::move(settings))(request);
  budget->charge(CpuAccount::thread_time() - began, services.clock.now());
  return response;
}

// Leaves the bootstrap servers empty in a proxy, and in a broker without a listener for the tenant.
void SelfService::connect_console(const User& user, const std::string& peer, ConsoleSettings& settings) {
  const MetadataImagePtr image = collector_.image();
  if (!image || !sources_.broker_security) return;
  const Tenant& tenant = *user.tenant;
  const BrokerConfig& config = sources_.services.config;
  auto detour = std::make_shared<Detour>();
  for (const auto& [id, unused] : image->cluster.brokers()) {
    const BrokerRegistration& broker = *image->cluster.broker(id);
    const NodeEndpoint* const shown = broker.listener(user.listener);
    const NodeEndpoint* const real = broker.listener(config.inter_broker_listener_name);
    const auto number = tenant.nodes().number_of(id.value);
    if (shown == nullptr || real == nullptr || !number) continue;
    const std::string& pattern = tenant.settings().advertised_host;
    const std::string address =
        format_address(pattern.empty() ? shown->host : host_of_node(pattern, *number), shown->port);
    if (!broker.is_fenced || !detour->addresses.contains(address))
      detour->addresses[address] = format_address(real->host, real->port);
    if (id != config.node_id) continue;
    settings.node_id = *number;
    settings.bootstrap_servers = address;
  }
  const DelegationValues values{user.name, peer, user.listener, tenant.cluster_id()};
  detour->introduce = [&tenant, values](BrokerClient& broker) {
    return delegate_to_tenant(broker, tenant.name(), values);
  };
  detour->on_failure = [this](std::string_view why) { log_connection_failure(why); };
  detour->deadline = std::chrono::steady_clock::now() + kTenantApiTimeMax;
  settings.security = sources_.broker_security;
  settings.detour = std::move(detour);
}

void SelfService::log_connection_failure(std::string_view why) {
  const std::lock_guard lock(log_mutex_);
  if (log_limiter_.admits(sources_.services.clock.now())) {
    log_warn("Failed to connect a tenant's console to the inter-broker listener", field("why", why),
             field("not_logged_before", log_limiter_.left_out()));
  }
}

}  // namespace muir::server
