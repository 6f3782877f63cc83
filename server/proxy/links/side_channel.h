#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "server/metadata/calls/link_call.h"
#include "server/proxy/proxy_services.h"

namespace muir::server {

// The proxy's own connections to the brokers of a cluster.  It avoids a broker after a time-out.
// One call at a time.  Owner: its user, on the first shard.
class SideChannel {
 public:
  // Limits each step, besides the wait that a call asks for.  It grows after time-outs, so that slow clusters work.
  static constexpr std::chrono::milliseconds kResponseTime{1500};
  static constexpr int kSlownessMax = 8;
  static constexpr int kSlownessOfChecks = 4;
  static constexpr std::chrono::seconds kAvoidedFor{10};

  // The route's first dialer logs in.
  explicit SideChannel(RoutePtr route, int slowness = 1) : route_(std::move(route)), slowness_(slowness) {}
  SideChannel(const SideChannel&) = delete;
  SideChannel& operator=(const SideChannel&) = delete;
  ~SideChannel() { close(); }

  const RoutePtr& route() const { return route_; }

  Task<LinkReply> send(LinkCall link_call, std::chrono::milliseconds wait);

  // Connects, logs in, checks the cluster id, and tells the route's cluster the outcome.
  Task<NodeResult<>> connect(NodeAddress address);

  // Does the same with the first of at most `addresses_max` candidates that works.  A failure does not count for the
  // route's cluster, because the route's credentials may be on trial.
  Task<NodeResult<>> connect_to_any(std::size_t addresses_max);

  // Returns why clients cannot be served from this cluster, or an empty text.
  Task<std::string> probe();

  // The next call goes to the broker that was used longest ago.  The connection stays open.
  void change_broker();
  void disconnect();
  // Fails the call in progress, and later ones.
  void close();

 private:
  struct SideBroker {
    NodeAddress address;
    std::shared_ptr<NodeConnection> connection{};
    Instant avoided_until{};
  };

  std::chrono::milliseconds timeout() const { return kResponseTime * slowness_; }
  void choose_broker();
  void drop_connection();
  Task<NodeResult<>> open(NodeAddress address);
  LinkError failed(const NodeError& why);

  const RoutePtr route_;
  ConnectAttempt attempt_;
  std::shared_ptr<NodeConnection> connection_;
  std::vector<SideBroker> rotation_;  // The current one is the last, and has its connection in connection_.
  int slowness_;
};

}  // namespace muir::server
