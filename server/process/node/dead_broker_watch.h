#pragma once

#include <cstdint>

#include "server/kraft/controller/controller_service.h"
#include "server/process/start/shared_server.h"

namespace muir::server {

// Finds brokers whose processes have ended, without waiting for their sessions to expire.  A broker is dead if its
// heartbeats have lost their connection and its machine refuses connections to all its listeners.  Silence is no
// evidence.
// Owner: the Node.
class DeadBrokerWatch {
 public:
  // Both outlive this object.
  DeadBrokerWatch(SharedServer& shared, ControllerService& controller) : shared_(shared), controller_(controller) {}

  // The connection with the heartbeats of a broker has ended.  On any shard.
  void heartbeats_ended(NodeId broker, std::int64_t epoch);

  // This node has become the active controller.  A broker may have ended together with the former one, and its
  // heartbeats never came here.  On the controller's shard.
  void became_active();

 private:
  Task<void> check_voter(storage::Voter voter);
  Task<void> check(NodeId broker, std::int64_t epoch);

  SharedServer& shared_;
  ControllerService& controller_;
};

}  // namespace muir::server
