#pragma once

#include <optional>

#include "server/process/node/controller_server.h"
#include "server/process/start/shared_server.h"

namespace muir::server {

// Keeps this controller's entry among the voters of the metadata log up to date (KIP-853).  Reports new endpoints, and
// with controller.quorum.auto.join.enable makes the controller a voter whenever it is none.  A static voter
// reports to every new leader, which needs that for an upgrade of kraft.version.
// Owner: the Node; used on the first shard.
class QuorumMembership {
 public:
  explicit QuorumMembership(SharedServer& shared) : shared_(shared) {}

  // Returns after stop().  One task.  `endpoints` are the advertised listeners of `controller`, whose
  // registration is kept too.
  Task<void> keep(std::vector<Endpoint> endpoints, ControllerServer& controller);
  void stop();

 private:
  // Returns the voter with this node's id, if there is one.  On the controller's shard.
  Task<std::optional<storage::Voter>> known_voter();
  bool has_own_endpoints(const storage::Voter& voter) const;
  Task<void> check(bool may_replace);
  Task<void> add();
  Task<void> remove(storage::ReplicaKey voter);
  Task<void> update();

  SharedServer& shared_;
  std::vector<Endpoint> endpoints_;
  std::optional<Epoch> reported_in_;  // The epoch whose leader has the last report.
  Sleep* sleeping_ = nullptr;
  bool is_stopping_ = false;
};

}  // namespace muir::server
