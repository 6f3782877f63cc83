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
RequestMemory::Limits response_limits(const ProxySettings& settings) {
  const std::int64_t bytes = settings.queued_response_bytes_max;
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

// Fails if a cluster accepts the credentials of `old`, but not those of `next`.
Task<void> try_new_credentials(RoutePtr old, RoutePtr next, ConfigResult<>& outcome) {
  if (!old || !next || old->cluster != next->cluster || old->settings.security_keys == next->settings.security_keys)
    co_return;
  constexpr std::size_t kAddressesMax = 2;  // The reload waits for the outcome.
  SideChannel with_new(next, SideChannel::kSlownessOfChecks), with_old(old, SideChannel::kSlownessOfChecks);
  const auto accepted = co_await with_new.connect_to_any(kAddressesMax);
  if (accepted) co_return;
  const auto still_accepted = co_await with_old.connect_to_any(kAddressesMax);
  if (!still_accepted) co_return;
  outcome = invalid_config(fmt::format("Listener {}: the file applies when the cluster accepts its new credentials: {}",
                                       next->settings.listener.listener_name, accepted.error().message));
}

Task<void> try_all_credentials(const Routes& before, const Routes& routes, ConfigResult<>& outcome) {
  TaskGroup trials;
  for (const auto& [listener, old] : before) {
    const RoutePtr& next = routes.at(listener);
    for (const auto& [one, other] :
         {std::pair(old, next), std::pair(old->destination, next->destination),
          std::pair(old->polled[0], next->polled[0]), std::pair(old->polled[1], next->polled[1])})
      trials.spawn("try credentials", try_new_credentials(one, other, outcome));
  }
  co_await trials.close();
}

}  // namespace

ProxyServer::ProxyServer(ProxySettings settings)
    : settings_(std::move(settings)),
      config_(settings_.config),
      authorizer_(authorizer_of(*config_)),
      owned_shards_(make_shards(*config_, clock_)),
      shards_(pointers(owned_shards_)),
      pool_(blocking_pool_threads(*config_)),
      request_pool_(shards_.size(), Pool::Standing::computing),
      login_pool_(login_pool_threads()),
      metadata_(shards_.size()),
      tenants_(shards_.size(), settings_.tenant_listeners),
      quotas_(shards_, pool_, ClientQuotaManager::Settings::from(*config_),
              [this](const IpConnectionRates& rates) { listeners_.net().set_ip_rates(rates); }),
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
                .groups = ServiceGroups::of(tls_, proxy_, current_authorizer_),
                .tenants = settings_.tenant_listeners.empty() ? nullptr : &tenants_,
                .tenant_apis = &tenant_apis_} {
  const auto responses = std::make_shared<RequestMemory::Common>(response_limits(settings_), shards_.size());
  for (std::size_t i = 0; i < shards_.size(); ++i)
    proxy_.shards.push_back(std::make_unique<ProxyServices::OfShard>(responses));
}

// Shards may still run if the system has refused to create the thread of another one.
ProxyServer::~ProxyServer() {
  for (Shard* shard : shards_) shard->stop();
  for (Shard* shard : shards_) shard->join();
}

ConfigResult<Routes> ProxyServer::make_routes(const ProxySettings& settings) {
  Routes routes;
  const RouteMaker maker{shards_, pool_, config_->socket_connection_setup_timeout_ms, current_.routes};
  for (const RouteSettings& of_listener : settings.routes) {
    auto route = maker.make(of_listener);
    if (!route) return route.error();
    routes[of_listener.listener.listener_name] = std::move(*route);
  }
  ConfigResult<> tried;
  SharedServer::run_on(*shards_.front(), [&] { return try_all_credentials(current_.routes, routes, tried); });
  waits_for_upstream_ = !tried;
  if (!tried) return tried.error();
  return routes;
}

// Everything that can fail comes before the first change.
ConfigResult<> ProxyServer::apply(const ProxySettings& settings, Routes routes) {
  Prepared next;
  next.routes = std::move(routes);
  auto tenants = make_tenants(settings, current_.tenants.get());
  if (!tenants) return tenants.error();
  next.tenants = std::move(*tenants);
  next.tenant_gates = keepers_.gates_for(settings);
  ConfigResult<> outcome;
  SharedServer::run_on(*shards_.front(), [&] { return publish(settings, next, outcome); });
  if (!outcome) return outcome;
  keepers_.apply(settings, next.tenant_gates);
  current_ = std::move(next);
  return outcome;
}

ConfigResult<> ProxyServer::bind(const ProxySettings& settings) {
  for (const RouteSettings& route : settings.routes) {
    Endpoint endpoint = route.listener;
    for (const std::uint16_t port : route.addresses.ports()) {
      if (bound_.contains({endpoint.listener_name, port})) continue;
      endpoint.port = port;
      const auto bound = listeners_.bind(*settings.config, endpoint, false);
      ConfigResult<> opened = bound ? listeners_.listen(endpoint, port) : bound.error();
      if (!opened && port != route.listener.port)
        return invalid_config(opened.error().message +
                              "; it is a broker's port, see muir.proxy.broker.first.port and muir.proxy.node.ids");
      if (!opened) return opened;
      bound_.emplace(endpoint.listener_name, port);
    }
  }
  return {};
}

Task<void> ProxyServer::publish(const ProxySettings& settings, const Prepared& next, ConfigResult<>& outcome) {
  outcome = links_.check(next.routes);
  if (outcome) outcome = bind(settings);
  if (!outcome) co_return;
  const std::function<void()> publish_there = [this, &settings, &next] { publish_on_this_shard(settings, next); };
  co_await links_.publish(next.routes, publish_there);
  MetadataChanges changes;
  changes.is_snapshot = true;
  co_await quotas_.apply(settings.access, changes);
  listeners_.publish(settings.config);
  co_await listeners_.tls_reload().reload(settings.config);
  listeners_.tls_reload().set_upstreams(upstream_stores(next.routes));
  listeners_.watch_tls_files();
  listeners_.net().start(NetServer::Kind::broker);
}

void ProxyServer::publish_on_this_shard(const ProxySettings& settings, const Prepared& next) {
  metadata_.publish(settings.access);
  proxy_.of_this_shard().tenant_gates = next.tenant_gates;
  tenants_.publish(next.tenants);
}

ConfigResult<> ProxyServer::start() {
  log_info("Starting the proxy", field("version", kVersion), field("commit", kCommit), field("shards", shards_.size()));
  if (auto opened = audit_.open_tenant_files(settings_.file); !opened) return opened;
  auto options = listeners_.prepare(*config_, true);
  if (!options) return options.error();
  options->send_buffer_bytes = config_->socket_send_buffer_bytes;  // A proxy copies what it sends, as TLS does.
  listeners_.open(services_, std::move(*options));
  auto admin = AdminListener::open({.services = services_, .net = listeners_.net(), .run_on = SharedServer::run_on});
  if (!admin) return admin.error();
  admin_ = std::move(*admin);
  for (Shard* shard : shards_) shard->start();
  has_started_ = true;
  if (admin_) admin_->begin_to_measure();
  auto routes = make_routes(settings_);
  if (auto applied = routes ? apply(settings_, std::move(*routes)) : routes.error(); !applied) return applied;
  // Only the admin listener shows troubles and readiness.
  if (admin_) SharedServer::run_on(*shards_.front(), [this] { return watch_.start(); });
  if (admin_) admin_->set_state(ProcessState::running);
  log_routes(settings_);
  log_info("Proxy started", field("tenants", settings_.tenants.size()));
  return {};
}

ConfigResult<> ProxyServer::reload(const ProxySettings& next) {
  waits_for_upstream_ = false;
  if (const std::string key = first_change_that_needs_restart(settings_.file, next.file); !key.empty())
    return invalid_config(fmt::format("A change of {} needs a restart", key));
  // A listener gets its way of logging in when it is bound.
  for (std::size_t i = 0; i < next.routes.size(); ++i) {
    if (next.routes[i].passes_credentials != settings_.routes[i].passes_credentials)
      return invalid_config("A change of muir.proxy.credentials needs a restart");
  }
  if (auto prepared = listeners_.prepare(*next.config, false); !prepared) return prepared.error();
  auto routes = make_routes(next);
  if (auto applied = routes ? apply(next, std::move(*routes)) : routes.error(); !applied) return applied;
  settings_ = next;
  log_routes(settings_);
  return {};
}

// Halving finds the invalid changes in few attempts, each of which may have to hash passwords.
void ProxyServer::remove_access(std::span<const KeyChanges> removals) {
  if (removals.empty()) return;
  ConfigMap file = settings_.file;
  std::vector<std::string_view> keys;
  for (const KeyChanges& changes : removals) {
    for (const auto& [key, value] : changes) {
      keys.push_back(key);
      file.erase(key);
      if (value) file.emplace(key, *value);
    }
  }
  auto next = ProxySettings::read(file, &settings_);
  const bool is_valid =
      next && (listeners_.prepare(*next->config, false) || !listeners_.prepare(*settings_.config, false));
  if (is_valid && apply(*next, current_.routes)) {
    settings_ = std::move(*next);
    return log_info("Removed access by a rejected file", field("keys", fmt::format("{}", fmt::join(keys, ","))));
  }
  if (removals.size() == 1)
    return log_warn("Failed to remove access by a rejected file",
                    field("keys", fmt::format("{}", fmt::join(keys, ","))));
  remove_access(removals.first(removals.size() / 2));
  remove_access(removals.subspan(removals.size() / 2));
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

Task<void> ProxyServer::stop_listeners() {
  co_await watch_.stop();
  co_await listeners_.drain(NetServer::Kind::broker);
  co_await listeners_.net().stop(NetServer::Kind::broker);
}

void ProxyServer::stop() {
  if (!std::exchange(has_started_, false)) return;
  log_info("Shutting down");
  keepers_.stop();
  if (admin_) admin_->close();
  SharedServer::run_on(*shards_.front(), [this] { return links_.stop(); });
  SharedServer::run_on(*shards_.front(), [this] { return stop_listeners(); });
  SharedServer::run_on(*shards_.front(), [this] { return links_.leave(); });
  stop_together(shards_);
  log_info("Shutdown completed");
}

}  // namespace muir::server
