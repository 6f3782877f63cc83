#pragma once

#include <chrono>
#include <vector>

#include "server/net/current_tls.h"
#include "server/proxy/proxy_services.h"

namespace muir::server {

// Creates the routes for one version of the settings.
struct RouteMaker {
  // Returns the route of a listener, with those of its link.  Reads key stores, so it blocks.
  ConfigResult<RoutePtr> make(const RouteSettings& settings) const;

  const std::vector<Shard*>& shards;
  Pool& pool;
  std::chrono::milliseconds setup_timeout;
  const Routes& before;  // A new route with the same bootstrap servers keeps their cluster.
};

// Returns the key stores and trust stores of all routes, by their listener and, for a link, their keys.
CurrentTls::Clients upstream_stores(const Routes& routes);

}  // namespace muir::server
