#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "server/proxy/proxy_services.h"

namespace muir::server {

class LinkFollower;

// The followers of all listeners that have a link.  Owner: the ProxyServer.  Its functions run on the first shard.
class ProxyLinks {
 public:
  // Both arguments outlive this object.
  ProxyLinks(ProxyServices& proxy, const std::vector<Shard*>& shards);
  ~ProxyLinks();

  // Fails if the new routes would end a hold, or lead clients to the cluster that they have left.
  ConfigResult<> check(const Routes& next) const;

  // Gives the routes to all shards, and starts and ends followers.  Call it in the loop turn of check().
  // Each shard calls `publish_rest` in the same step.
  Task<void> publish(const Routes& next, const std::function<void()>& publish_rest);

  // Call these before and after the connections of clients are closed.
  Task<void> stop();
  Task<void> leave();

 private:
  using Followers = std::map<std::string, std::unique_ptr<LinkFollower>>;  // By listener.

  static Task<void> run_all(const Followers& followers, Task<void> (LinkFollower::*step)());
  Task<void> publish_here(const Routes& next, const std::function<void()>& publish_rest);
  Task<void> stop_here();

  ProxyServices& proxy_;
  const std::vector<Shard*>& shards_;
  Followers followers_;
  bool is_serving_ = false;
};

}  // namespace muir::server
