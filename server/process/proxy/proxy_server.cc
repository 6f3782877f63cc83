#include "server/process/proxy/proxy_server.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/process/admin/admin_listener.h"
#include "server/process/start/authorizer_of.h"
#include "server/process/start/data_shards.h"
#include "server/process/start/shared_server.h"
#include "server/process/start/version.h"
#include "server/proxy/proxy_keys.h"
#include "server/proxy/proxy_tenants.h"
#include "server/proxy/route_maker.h"
#include "server/runtime/log.h"
#include "server/runtime/stop_together.h"

namespace muir::server {
namespace {

// A cluster that sends slowly leaves a quarter of the memory to the other listeners.
RequestMemory::Limits response_limits(const ProxySettings& settings, std::size_t shards) {
  const std::int64_t bytes = settings.queued_response_bytes_max / static_cast<std::int64_t>(shards);
  return {bytes, settings.routes.size() > 1 ? bytes - bytes / 4 : 0};
}

void log_routes(const ProxySettings& settings) {
  for (const RouteSettings& route : settings.routes) {
    std::vector<std::string> servers(route.bootstrap_servers.size());
    std::ranges::transform(route.bootstrap_servers, servers.begin(), &NodeAddress::to_string);
    const std::vector<std::uint16_t> ports = route.addresses.ports();
    log_info("Forwarding", field("listener", route.listener.listener_name), field("port", ports.front()),
             field("broker_ports", ports.size() > 1 ? fmt::format("{}-{}", ports[1], ports.back()) : "by SNI"),
             field("upstream", fmt::format("{}", fmt::join(servers, ","))));
  }
}

}  // namespace

ProxyServer::ProxyServer(ProxySettings settings)
    : settings_(std::move(settings)),
      config_(settings_.config),
      authorizer_(authorizer_of(*config_)),
      owned_shards_(make_shards(*config_)),
      shards_(pointers(owned_shards_)),
      pool_(blocking_pool_threads(*config_)),
      request_pool_(shards_.size(), Pool::Standing::behind_shards),
      login_pool_(login_pool_threads()),
      metadata_(shards_.size()),
      tenants_(shards_.size(), settings_.tenant_listeners),
      quotas_(shards_, pool_, ClientQuotaManager::Settings::from(*config_),
              [this](const IpConnectionRates& rates) { listeners_.set_ip_rates(rates); }),
      token_credentials_(std::nullopt, *shards_.front(), login_pool_),
      services_{.apis = apis_,
                .config = *config_,
                .cluster_id = cluster_id_,
                .clock = clock_,
                .authorizer = authorizer_,
                .audit = audit_,
                .shards = shards_,
                .metadata = metadata_,
                .quotas = quotas_,
                .token_credentials = token_credentials_,
                .pool = pool_,
                .request_pool = request_pool_,
                .login_pool = login_pool_,
                .groups = ServiceGroups::of(tls_, proxy_),
                .tenants = settings_.tenant_listeners.empty() ? nullptr : &tenants_,
                .tenant_apis = &tenant_apis_},
      listeners_(services_, config_) {
  for (std::size_t i = 0; i < shards_.size(); ++i)
    proxy_.shards.push_back(std::make_unique<ProxyServices::OfShard>(response_limits(settings_, shards_.size())));
}

// Shards may still run if the system has refused to create the thread of another one.
ProxyServer::~ProxyServer() {
  for (Shard* shard : shards_) shard->stop();
  for (Shard* shard : shards_) shard->join();
}

// Everything that can fail comes before the first change.
ConfigResult<> ProxyServer::apply(const ProxySettings& settings) {
  Prepared next;
  const RouteMaker maker{shards_, pool_, config_->socket_connection_setup_timeout_ms, current_.routes};
  for (const RouteSettings& of_listener : settings.routes) {
    auto route = maker.make(of_listener);
    if (!route) return route.error();
    next.routes[of_listener.listener.listener_name] = std::move(*route);
  }
  auto tenants = make_tenants(settings, current_.tenants.get());
  if (!tenants) return tenants.error();
  next.tenants = std::move(*tenants);
  next.tenant_gates = keepers_.gates_for(settings);
  auto limits = listeners_.prepare(*settings.config);
  if (!limits) return limits.error();
  next.limits = std::move(*limits);
  ConfigResult<> outcome;
  SharedServer::run_on(*shards_.front(), [&] { return publish(settings, next, outcome); });
  if (!outcome) return outcome;
  keepers_.apply(settings, next.tenant_gates);
  current_ = std::move(next);
  return outcome;
}

Task<void> ProxyServer::publish(const ProxySettings& settings, const Prepared& next, ConfigResult<>& outcome) {
  outcome = links_.check(next.routes);
  if (outcome) outcome = listeners_.bind(settings);
  if (!outcome) co_return;
  const std::function<void()> publish_there = [this, &settings, &next] { publish_on_this_shard(settings, next); };
  co_await links_.publish(next.routes, publish_there);
  MetadataChanges changes;
  changes.is_snapshot = true;
  co_await quotas_.apply(settings.access, changes);
  co_await listeners_.reconfigure(settings.config, next.limits);
  listeners_.set_upstreams(upstream_stores(next.routes));
  listeners_.start();
}

void ProxyServer::publish_on_this_shard(const ProxySettings& settings, const Prepared& next) {
  metadata_.publish(settings.access);
  proxy_.of_this_shard().tenant_gates = next.tenant_gates;
  tenants_.publish(next.tenants);
}

ConfigResult<> ProxyServer::start() {
  log_info("Starting the proxy", field("version", kVersion), field("commit", kCommit), field("shards", shards_.size()));
  if (auto opened = audit_.open_tenant_files(settings_.file); !opened) return opened;
  if (auto opened = listeners_.open(); !opened) return opened;
  auto admin = AdminListener::open({.services = services_, .net = listeners_.net(), .run_on = SharedServer::run_on});
  if (!admin) return admin.error();
  admin_ = std::move(*admin);
  for (Shard* shard : shards_) shard->start();
  has_started_ = true;
  if (admin_) admin_->begin_to_measure();
  if (auto applied = apply(settings_); !applied) return applied;
  if (admin_) admin_->set_state(ProcessState::running);
  log_routes(settings_);
  log_info("Proxy started", field("tenants", settings_.tenants.size()));
  return {};
}

ConfigResult<> ProxyServer::reload(ProxySettings next) {
  if (const std::string key = first_change_that_needs_restart(settings_.file, next.file); !key.empty())
    return invalid_config(fmt::format("A change of {} needs a restart", key));
  // A listener gets its way of logging in when it is bound.
  for (std::size_t i = 0; i < next.routes.size(); ++i) {
    if (next.routes[i].passes_credentials != settings_.routes[i].passes_credentials)
      return invalid_config("A change of muir.proxy.credentials needs a restart");
  }
  if (auto applied = apply(next); !applied) return applied;
  settings_ = std::move(next);
  log_routes(settings_);
  return {};
}

// The default of muir.proxy.node.ids does not tell which brokers exist.
void ProxyServer::check_addresses() {
  TenantEndpoints endpoints;
  for (const RouteSettings& route : settings_.routes) {
    if (!route.addresses.has_tenants || !settings_.file.contains(NodeIds::kKey)) continue;
    const std::string& listener = route.listener.listener_name;
    const auto tls = tls_.get()->of(listener);
    const auto names = tls ? std::optional(CertificateNames::of_listener(*tls)) : std::nullopt;
    std::int32_t number = 0;
    for (const std::int32_t id : settings_.node_ids.all()) {
      ++number;
      endpoints.push_back({id, number, listener, host_of_node(route.addresses.host, number), names});
    }
  }
  while (!address_troubles_.update(current_.tenants, endpoints, clock_.wall_ms())) continue;
}

void ProxyServer::stop() {
  if (!std::exchange(has_started_, false)) return;
  log_info("Shutting down");
  keepers_.stop();
  if (admin_) admin_->close();
  SharedServer::run_on(*shards_.front(), [this] { return links_.stop(); });
  SharedServer::run_on(*shards_.front(), [this] { return listeners_.stop(); });
  SharedServer::run_on(*shards_.front(), [this] { return links_.leave(); });
  stop_together(shards_);
  log_info("Shutdown completed");
}

}  // namespace muir::server
