#include "server/process/admin/self_service.h"

#include <utility>

#include "server/admin/http/login_watch.h"
#include "server/client/admin/tenant_client.h"
#include "server/client/connection/detour.h"
#include "server/metadata/image/metadata_image.h"
#include "server/metadata/image/password_proof.h"
#include "server/process/admin/tenant_door.h"
#include "server/request/tenancy.h"
#include "server/runtime/log.h"
#include "server/tenancy/audit/audit_log.h"
#include "server/tenancy/quota/client_quota_manager.h"
#include "server/tenancy/quota/tenant_budget.h"
#include "server/tenancy/tenant/tenant.h"

namespace muir::server {
namespace {

constexpr std::chrono::seconds kTenantApiTimeMax{30};

// The metrics open no Kafka connection, which would be counted.
bool has_all_connections(const Tenant& tenant) {
  const auto& limit = tenant.settings().limits.connections;
  return limit && tenant.usage()->connections >= *limit;
}

}  // namespace

SelfService::SelfService(MetricSources sources, const MetricsCollector& collector, bool is_writable, Scrape scrape)
    : sources_(std::move(sources)), collector_(collector), is_writable_(is_writable), scrape_(std::move(scrape)) {}

// A client that does not meet the other demands gets the response to a wrong password, so it cannot try passwords.
BasicResult<HttpHandler, HttpResponse> SelfService::log_in(const BasicCredentials& given, const HttpRequest& first) {
  using enum TenantPasswords::Verdict;
  const std::size_t at = given.name.rfind('@');
  if (at == std::string::npos || given.password.empty()) return login_required();
  const TenantDoor door = TenantDoor::find(sources_, std::string_view(given.name).substr(at + 1));
  if (!door.are_tenants_loaded) return HttpResponse{.status = 503, .body = "starting\n"};
  const bool exists = door.tenant && door.tenant->settings().state != TenantState::deleting;
  User user{given.name.substr(0, at), door.tenant, door.listener};
  std::string_view refusal = exists ? door.refusal_of(first.peer, first.is_peer_the_client) : "";
  if (!refusal.empty()) log_refusal(user, first.peer, refusal);
  const auto verdict = passwords_.check(exists && refusal.empty() ? door.tenant.get() : nullptr, door.mechanisms,
                                        user.name, given.password, first.peer);
  if (verdict == too_frequent) return too_many_requests("There are too many attempts to log in.");
  if (verdict == wrong && refusal.empty()) refusal = "Authentication failed";
  if (exists && verdict != right_again)
    sources_.services.audit.attempted_login(*door.tenant, {user.name, first.peer, "HTTP", refusal});
  if (verdict == wrong) return login_required();
  watch(first, user, door.mechanisms);
  return HttpHandler([this, known = std::move(user)](const HttpRequest& request) { return respond(known, request); });
}

void SelfService::watch(const HttpRequest& request, const User& user, PasswordMechanisms offered) const {
  request.login->depend_on([this, user, peer = request.peer, is_client = request.is_peer_the_client,
                            state = TenantPasswords::state_of(*user.tenant, offered, user.name)] {
    const TenantDoor door = TenantDoor::find(sources_, user.tenant->name());
    return door.tenant && door.tenant->is_active() && door.refusal_of(peer, is_client).empty() &&
           TenantPasswords::state_of(*door.tenant, door.mechanisms, user.name) == state;
  });
}

void SelfService::log_refusal(const User& user, const std::string& peer, std::string_view why) {
  const std::lock_guard lock(log_mutex_);
  if (refusals_limiter_.admits(sources_.services.clock.now())) {
    log_info("Rejected a tenant's user on the admin listener", field("tenant", user.tenant->name()),
             field("client", peer), field("why", why), field("not_logged_before", refusals_limiter_.left_out()));
  }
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
  if (is_scrape && has_all_connections(tenant)) return too_many_requests(kTooManyConnections);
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

// Leaves the bootstrap servers empty in a proxy.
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
  const auto password = PasswordProof::current(tenant.access()->scram, user.name);
  detour->introduce = [&tenant, values, id = password ? password->id : ""](BrokerClient& broker) {
    return delegate_to_tenant(broker, tenant.name(), values, id);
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
