#pragma once

#include <array>
#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "server/net/buffer.h"
#include "server/net/request_memory.h"
#include "server/proxy/listener_link_status.h"
#include "server/proxy/route_settings.h"
#include "server/proxy/switch_gate.h"
#include "server/proxy/tenant_gate.h"
#include "server/request/api_table.h"
#include "server/runtime/service_groups.h"
#include "server/runtime/shard.h"
#include "server/transport/node_dialer.h"
#include "server/transport/remote_cluster.h"

namespace muir::server {

class ClusterMemory;
class KnownVersions;

// The way from one listener to its upstream cluster.  A reload creates a new one, which has the same cluster unless the
// bootstrap servers have changed.  Used from every shard.
struct Route {
  RouteSettings settings;
  std::shared_ptr<RemoteCluster> cluster;
  std::shared_ptr<ClusterMemory> memory;  // Authorization keeps facts about the cluster in it.
  std::shared_ptr<KnownVersions> versions;
  std::vector<std::unique_ptr<NodeDialer>> dialers;  // By shard.  They outlive their connections.

  bool is_linked = false;  // Clients may still know the brokers and the id of another cluster.
  // These are null unless the settings have a link.  The arrays are by ProxySide, for the proxy's own connections.
  std::shared_ptr<const Route> destination;
  std::array<std::shared_ptr<const Route>, 2> polled;
  std::array<std::shared_ptr<const Route>, 2> probed;
};
using RoutePtr = std::shared_ptr<const Route>;
using Routes = std::map<std::string, RoutePtr, std::less<>>;  // By listener name.

inline const RoutePtr& route_to(ProxySide side, const RoutePtr& of_listener) {
  return side == ProxySide::destination ? of_listener->destination : of_listener;
}
const RoutePtr& route_to(ProxySide side, RoutePtr&& of_listener) = delete;

// The parts of a proxy that its requests use.  They outlive every connection.
struct ProxyServices {
  static constexpr ServiceSlot kServiceSlot = ServiceSlot::proxy;

  // Owner: one shard.
  struct OfShard {
    explicit OfShard(std::shared_ptr<RequestMemory::Common> of_responses) : responses(std::move(of_responses)) {}

    BufferPool buffers;
    RequestMemory responses;  // Limits the responses that are being received.  Each listener has an account.
    Routes routes;
    std::map<std::string, SwitchGate, std::less<>> gates;  // By listener name.
    TenantGatesOfListeners tenant_gates;
  };

  OfShard& of_this_shard() const { return *shards[Shard::current()->id().value]; }

  const ApiTable& broker_apis;  // A broker's handlers log in the clients.
  std::vector<std::unique_ptr<OfShard>> shards;
  ListenerLinkStatuses links{};
  std::atomic<bool> has_reached_upstream{false};  // The UpstreamWatch sets it once.
};

}  // namespace muir::server
