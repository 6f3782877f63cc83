#include "server/process/proxy/upstream_watch.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "server/runtime/log.h"
#include "server/runtime/troubles.h"

namespace muir::server {

Task<void> UpstreamWatch::start() {
  for (const auto& [listener, route] : proxy_.of_this_shard().routes) listeners_.try_emplace(listener);
  for (auto& [listener, watched] : listeners_) tasks_.spawn("watch upstream", watch(listener, watched));
  co_return;
}

Task<void> UpstreamWatch::stop() {
  for (auto& [listener, watched] : listeners_) {
    watched.pauses.stop();
    for (const auto& channel : std::exchange(watched.channels, {})) channel->close();
  }
  co_await tasks_.close();
}

Task<void> UpstreamWatch::connect(std::shared_ptr<SideChannel> channel, NodeAddress address, Watched& watched,
                                  bool& is_rejected) {
  const auto connected = co_await channel->connect(address);
  channel->close();
  if (connected) watched.is_reached = true;
  if (!connected && connected.error().code == NodeErrc::login_failed) is_rejected = true;
}

Task<std::string> UpstreamWatch::check(RoutePtr route, Watched& watched) {
  RemoteCluster& cluster = *route->cluster;
  bool is_rejected = false;
  TaskGroup attempts;
  for (const NodeAddress& address : cluster.unchecked(Shard::current()->clock().now())) {
    watched.channels.push_back(std::make_shared<SideChannel>(route, SideChannel::kSlownessOfChecks));
    attempts.spawn("check broker", connect(watched.channels.back(), address, watched, is_rejected));
  }
  co_await attempts.close();
  watched.channels.clear();
  std::string problem = cluster.problem();
  watched.is_reached = watched.is_reached || problem.empty();
  watched.delays_start = is_rejected && !watched.is_reached;
  for (const auto& [node, address] : cluster.brokers())
    if (problem.empty() && !route->settings.addresses.advertised(node))
      problem = fmt::format("broker {} is not in muir.proxy.node.ids", node.value);
  co_return problem;
}

// A cluster that is down does not delay the start for the listeners of other clusters.  Rejected credentials do, so
// that a rollout of them stops.
Task<void> UpstreamWatch::watch(std::string listener, Watched& watched) {
  ProxyServices::OfShard& here = proxy_.of_this_shard();
  const Clock& clock = Shard::current()->clock();
  const auto delay = kind_of_trouble(Job::proxy_upstream).delay;
  // The first failure is logged at once, because it delays the start.  A link always begins with a hold.
  Instant next_warning = here.routes.at(listener)->is_linked ? clock.now() + delay : Instant{};
  for (bool is_running = true; is_running;) {
    const GateState gate = here.gates[listener].state();
    std::string problem = "requests are held until the link says which cluster is in use";
    if (gate.is_open()) problem = co_await check(route_to(gate.side, here.routes.at(listener)), watched);
    troubles().set(Job::proxy_upstream, listener, problem);
    if (problem.empty()) next_warning = clock.now() + delay;
    if (clock.now() >= next_warning) {
      log_warn("Clients cannot use the upstream cluster", field("listener", listener), field("why", problem));
      next_warning = clock.now() + kWarningInterval;
    }
    const auto all = std::views::values(listeners_);
    if (std::ranges::any_of(all, &Watched::is_reached) && std::ranges::none_of(all, &Watched::delays_start))
      proxy_.has_reached_upstream = true;
    is_running = co_await watched.pauses.sleep(gate.is_open() ? kInterval : kIntervalInHold);
  }
}

}  // namespace muir::server
