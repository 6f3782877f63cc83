#include "server/proxy/links/proxy_links.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/proxy/links/link_follower.h"
#include "server/proxy/listener_link.h"

namespace muir::server {
namespace {

bool keeps_link(const LinkFollower& follower, const Route& next) {
  return next.settings.link && next.settings.link->name == follower.route()->settings.link->name;
}

// Returns an empty text if the change is safe.
std::string_view objection_to(const RoutePtr& next, const LinkFollower& follower) {
  const bool is_kept = keeps_link(follower, *next);
  const ProxySide side = follower.gate().side;
  if (is_kept && next->settings.link->proxy_id != follower.route()->settings.link->proxy_id)
    return "a change of muir.proxy.id needs a restart";
  if (!is_kept && follower.gate().mode != GateMode::open)
    return "muir.proxy.link.name cannot change during a switch, or before the link has responded";
  const auto& used = route_to(is_kept ? side : ProxySide::upstream, next)->settings.bootstrap_servers;
  const auto& unused = route_to(other_side(side), follower.route())->settings.bootstrap_servers;
  if (std::ranges::find_first_of(used, unused) == used.end()) return {};
  return "clients would move to the other cluster of the link without a switch. To end the link, set "
         "muir.proxy.upstream.* to the cluster that is in use";
}

}  // namespace

ProxyLinks::ProxyLinks(ProxyServices& proxy, const std::vector<Shard*>& shards) : proxy_(proxy), shards_(shards) {}

ProxyLinks::~ProxyLinks() = default;

ConfigResult<> ProxyLinks::check(const Routes& next) const {
  for (const auto& [listener, follower] : followers_) {
    const std::string_view why = objection_to(next.at(listener), *follower);
    if (!why.empty()) return invalid_config(fmt::format("Listener {}: {}", listener, why));
  }
  return {};
}

Task<void> ProxyLinks::run_all(const Followers& followers, Task<void> (LinkFollower::*step)()) {
  TaskGroup steps;
  for (const auto& entry : followers) steps.spawn("end link", (*entry.second.*step)());
  co_await steps.close();
}

// The first shard waits for this call, and does not change the followers meanwhile.
Task<void> ProxyLinks::publish_here(const Routes& next, const std::function<void()>& publish_rest) {
  ProxyServices::OfShard& here = proxy_.of_this_shard();
  publish_rest();
  here.routes = next;
  for (const auto& [listener, route] : next) {
    if (followers_.contains(listener)) continue;
    here.gates[listener].reset(route->settings.link && !is_serving_ ? GateMode::stopped : GateMode::open);
  }
  co_return;
}

Task<void> ProxyLinks::publish(const Routes& next, const std::function<void()>& publish_rest) {
  Followers ended;
  for (const auto& [listener, route] : next) {
    const auto found = followers_.find(listener);
    if (found == followers_.end()) continue;
    if (keeps_link(*found->second, *route)) {
      found->second->reconfigure(route);
    } else {
      found->second->stop();
      ended.insert(followers_.extract(found));
    }
  }
  co_await run_all(ended, &LinkFollower::close);
  const auto there = [this, &next, &publish_rest] { return publish_here(next, publish_rest); };
  for (Shard* shard : shards_) co_await call(*shard, there);
  co_await run_all(ended, &LinkFollower::leave);
  for (const auto& [listener, route] : next) {
    if (!route->settings.link || followers_.contains(listener)) continue;
    followers_[listener] = std::make_unique<LinkFollower>(proxy_, shards_, route, is_serving_);
    followers_[listener]->start();
  }
  is_serving_ = true;
}

Task<void> ProxyLinks::stop_here() {
  for (auto& entry : proxy_.of_this_shard().gates) entry.second.stop();
  co_return;
}

Task<void> ProxyLinks::stop() {
  for (const auto& entry : followers_) entry.second->stop();
  co_await run_all(followers_, &LinkFollower::close);
  co_await run_all(followers_, &LinkFollower::finish_writes);
  const auto there = [this] { return stop_here(); };
  for (Shard* shard : shards_) co_await call(*shard, there);
}

Task<void> ProxyLinks::leave() {
  co_await run_all(followers_, &LinkFollower::leave);
  followers_.clear();
}

}  // namespace muir::server
