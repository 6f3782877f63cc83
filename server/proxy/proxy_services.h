#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "server/net/buffer.h"
#include "server/net/request_memory.h"
#include "server/proxy/old_client_log.h"
#include "server/proxy/route_settings.h"
#include "server/proxy/upstream_cluster.h"
#include "server/request/api_table.h"
#include "server/runtime/service_groups.h"
#include "server/runtime/shard.h"
#include "server/transport/node_dialer.h"

namespace muir::server {

class ClusterMemory;

// The way from one listener to its upstream cluster.  A reload creates a new one, which has the same cluster unless the
// bootstrap servers have changed.  Used from every shard.
struct Route {
  RouteSettings settings;
  std::shared_ptr<UpstreamCluster> cluster;
  std::shared_ptr<ClusterMemory> memory;             // Authorization keeps facts about the cluster in it.
  std::vector<std::unique_ptr<NodeDialer>> dialers;  // By shard.  They outlive their connections.
};
using RoutePtr = std::shared_ptr<const Route>;
using Routes = std::map<std::string, RoutePtr, std::less<>>;  // By listener name.

// The parts of a proxy that its requests use.  They outlive every connection.
struct ProxyServices {
  static constexpr ServiceSlot kServiceSlot = ServiceSlot::proxy;

  // Owner: one shard.
  struct OfShard {
    explicit OfShard(RequestMemory::Limits limits) : responses(limits) {}

    BufferPool buffers;
    RequestMemory responses;  // Limits the responses that are being received.  Each listener has an account.
    Routes routes;
    OldClientLog old_clients;
  };

  OfShard& of_this_shard() const { return *shards[Shard::current()->id().value]; }

  const ApiTable& broker_apis;  // A broker's handlers log in the clients.
  std::vector<std::unique_ptr<OfShard>> shards;
};

}  // namespace muir::server
