#pragma once

#include <cstdint>
#include <set>

#include "server/kraft/channel/controller_channel.h"
#include "server/process/start/shared_server.h"
#include "server/transport/node_clients.h"

namespace muir::server {

// Sends the heartbeats of a broker whose disk hangs.  The first shard, which sends the usual ones, may be blocked.  So
// may the controller's shard, and then this node does not learn of a new active controller: all controllers are asked.
// Owner: the StallWatch, on the listener shard.
class StallHeartbeats {
 public:
  // Both outlive this object.
  StallHeartbeats(SharedServer& shared, ControllerChannel& controller);

  // Begins to send a heartbeat to each controller that has responded to the previous one.
  void send(const MetadataImage& image, std::int64_t broker_epoch, bool wants_fence);

  // Returns when no heartbeat is in progress.
  Task<void> close();

 private:
  struct Heartbeat {
    std::int64_t broker_epoch = -1;
    Offset metadata_offset;
    bool wants_fence = false;
  };

  void begin(NodeId controller, const NodeAddress& address, const Heartbeat& heartbeat);
  Task<void> send_to(NodeId controller, NodeAddress address, Heartbeat heartbeat);

  SharedServer& shared_;
  ControllerChannel& channel_;
  NodeClients clients_;
  std::set<NodeId> waiting_for_;
  TaskGroup sending_;
};

}  // namespace muir::server
