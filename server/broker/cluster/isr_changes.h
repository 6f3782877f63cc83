#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "server/broker/cluster/broker_lifecycle.h"
#include "server/kraft/channel/controller_channel.h"
#include "server/replica/partitions/partition.h"

namespace muir::server {

// Sends the ISR changes that the leaders of one shard propose to the controller (KIP-497).  One request is in progress;
// the next one has what was proposed meanwhile, up to kProposalsPerRequestMax.
// Owner: the BrokerServer; used on the shard.
class IsrChanges {
 public:
  // The controller handles no heartbeat while it decides about a request.
  static constexpr std::size_t kProposalsPerRequestMax = 4096;

  // Everything passed outlives this object.
  IsrChanges(Shard& shard, NodeId self, ControllerChannel& controller, const BrokerLifecycle& lifecycle)
      : shard_(shard), self_(self), controller_(controller), lifecycle_(lifecycle) {}

  // The response goes to PartitionRoles::isr_decided() or isr_refused().
  void propose(std::shared_ptr<Partition> partition, const storage::IsrProposal& proposal);

 private:
  struct Change {
    std::shared_ptr<Partition> partition;
    storage::IsrProposal proposal;
  };
  using Changes = std::vector<Change>;

  Task<void> send_all();
  Task<void> send(Changes changes);

  Shard& shard_;
  const NodeId self_;
  ControllerChannel& controller_;
  const BrokerLifecycle& lifecycle_;
  std::deque<Change> waiting_;
  bool is_sending_ = false;
};

}  // namespace muir::server
