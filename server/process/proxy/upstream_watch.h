#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "server/proxy/links/side_channel.h"
#include "server/replica/directories/periodic.h"
#include "wire/base/task_group.h"

namespace muir::server {

// Reports what keeps the clients of each listener from the upstream brokers as a trouble, and decides when the proxy is
// ready.  It connects only to the brokers that have failed, or that no client has connected to lately.
// Owner: the ProxyServer.  Its functions run on the first shard.
class UpstreamWatch {
 public:
  static constexpr std::chrono::milliseconds kInterval{2000};
  static constexpr std::chrono::milliseconds kIntervalInHold{100};
  static constexpr std::chrono::minutes kWarningInterval{1};

  explicit UpstreamWatch(ProxyServices& proxy) : proxy_(proxy) {}

  Task<void> start();  // After the routes have been published.
  Task<void> stop();

 private:
  struct Watched {
    Periodic pauses{*Shard::current()};
    std::vector<std::shared_ptr<SideChannel>> channels;
    bool is_reached = false;   // Some broker has accepted the proxy.
    bool delays_start = true;  // It has not been checked yet, or the cluster has only rejected the proxy.
  };

  Task<void> watch(std::string listener, Watched& watched);
  Task<std::string> check(RoutePtr route, Watched& watched);
  static Task<void> connect(std::shared_ptr<SideChannel> channel, NodeAddress address, Watched& watched,
                            bool& is_rejected);

  ProxyServices& proxy_;
  std::map<std::string, Watched> listeners_;
  TaskGroup tasks_;
};

}  // namespace muir::server
