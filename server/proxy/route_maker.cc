#include "server/proxy/route_maker.h"

#include <utility>

#include <fmt/format.h>

#include "auth/sasl/sasl_client.h"
#include "server/proxy/access/cluster_memory.h"
#include "server/proxy/known_versions.h"
#include "server/proxy/listener_link.h"
#include "server/proxy/upstream_connection.h"

namespace muir::server {
namespace {

enum class RouteUse : std::uint8_t { clients, polls, probes };

// Clients and polls may be different tenants of one cluster, so they do not share what they know of it.
void keep_cluster(const Routes& before, RouteUse use, Route& route) {
  const auto found = before.find(route.settings.listener.listener_name);
  if (found == before.end()) return;
  const RoutePtr& old = found->second;
  for (const RoutePtr& one : use == RouteUse::polls ? old->polled : std::array{old, old->destination}) {
    if (!one || one->settings.bootstrap_servers != route.settings.bootstrap_servers) continue;
    route.cluster = one->cluster;
    route.memory = one->memory;
    route.versions = one->versions;
    return;
  }
}

// `keys` is the word after `muir.proxy.`, for messages.  A probe is of the cluster of `served`.  It connects to each
// broker before a switch, and leaves the TLS sessions that the connections of clients then resume.
ConfigResult<std::shared_ptr<Route>> make_single_route(const RouteMaker& maker, const RouteSettings& settings,
                                                       std::string_view keys, RouteUse use,
                                                       const Route* served = nullptr) {
  const std::string& listener = settings.listener.listener_name;
  if (const auto missing = settings.login ? auth::missing_plugin(settings.login->mechanism) : std::nullopt)
    return invalid_config(fmt::format("Listener {}: cannot log in to the {} cluster: {}", listener, keys, *missing));
  NodeSecuritySettings wanted = settings.security;
  wanted.login = settings.login;
  const auto security =
      served != nullptr ? served->dialers.front()->security().with_login(settings.login) : NodeSecurity::load(wanted);
  if (!security)
    return invalid_config(fmt::format("Listener {}: cannot set up TLS by muir.proxy.{}.ssl: {}", listener, keys,
                                      security.error().message));
  auto route = std::make_shared<Route>();
  route->settings = settings;
  route->cluster = std::make_shared<RemoteCluster>(
      RemoteCluster::Settings{.bootstrap_servers = settings.bootstrap_servers,
                              .may_have_other_ids = settings.passes_credentials || use == RouteUse::polls});
  route->memory = std::make_shared<ClusterMemory>(maker.shards.size());
  route->versions = std::make_shared<KnownVersions>();
  keep_cluster(maker.before, use, *route);
  if (served != nullptr) route->cluster = served->cluster;
  const NodeDialer::Settings dialing{.client_id = std::string(UpstreamConnection::kOwnClientId),
                                     .setup_timeout = maker.setup_timeout,
                                     .remote = route->cluster,
                                     .lacks_login = settings.passes_credentials && !settings.login};
  for (Shard* shard : std::span(maker.shards).first(use == RouteUse::clients ? maker.shards.size() : 1))
    route->dialers.push_back(std::make_unique<NodeDialer>(*shard, &maker.pool, *security, dialing));
  return route;
}

// Without a login, a probe cannot list the brokers.  That of the polls serves if it is for the same listener.
RouteSettings probe_settings(RouteSettings served, const RouteSettings& polled) {
  if (served.passes_credentials && !served.login && served.bootstrap_servers == polled.bootstrap_servers)
    served.login = polled.login;
  return served;
}

}  // namespace

ConfigResult<RoutePtr> RouteMaker::make(const RouteSettings& settings) const {
  const auto made = make_single_route(*this, settings, "upstream", RouteUse::clients);
  if (!made) return made.error();
  if (!settings.link) return RoutePtr(*made);
  Route& route = **made;
  const ListenerLink& link = *settings.link;
  ConfigResult<> outcome;
  const auto add = [&](const RouteSettings& of_side, std::string_view keys, RouteUse use,
                       const Route* served = nullptr) -> RoutePtr {
    const auto one = make_single_route(*this, of_side, keys, use, served);
    if (!one && outcome) outcome = one.error();
    if (!one) return nullptr;
    (*one)->is_linked = true;
    return *one;
  };
  route.is_linked = true;
  route.destination = add(link.destination, "destination", RouteUse::clients);
  route.polled = {add(link.polled_upstream, "link.upstream", RouteUse::polls),
                  add(link.polled_destination, "link.destination", RouteUse::polls)};
  route.probed = {add(probe_settings(settings, link.polled_upstream), "upstream", RouteUse::probes, &route),
                  add(probe_settings(link.destination, link.polled_destination), "destination", RouteUse::probes,
                      route.destination.get())};
  if (!outcome) return outcome.error();
  return RoutePtr(*made);
}

CurrentTls::Clients upstream_stores(const Routes& routes) {
  CurrentTls::Clients all;
  const auto add = [&all](const std::string& name, const RoutePtr& route) {
    if (!route) return;
    if (const auto& stores = route->dialers.front()->security().stores()) all[name] = stores;
  };
  for (const auto& [listener, route] : routes) {
    add(listener, route);
    add(listener + ".destination", route->destination);
    for (const ProxySide side : {ProxySide::upstream, ProxySide::destination}) {
      add(fmt::format("{}.link.{}", listener, side_name(side)), route->polled[static_cast<std::size_t>(side)]);
      add(fmt::format("{}.probe.{}", listener, side_name(side)), route->probed[static_cast<std::size_t>(side)]);
    }
  }
  return all;
}

}  // namespace muir::server
