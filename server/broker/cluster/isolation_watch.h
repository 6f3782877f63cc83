#pragma once

#include <chrono>

#include "server/broker/cluster/broker_lifecycle.h"
#include "server/replica/partitions/hosted_replicas.h"
#include "server/replica/partitions/periodic.h"

namespace muir::server {

// Hands over the leadership of a broker that reaches the controller, but that no follower reaches, for example behind a
// wrong firewall rule.  It needs two silent followers, because with one it is not known which side has the fault.
// Owner: the BrokerServer; used on the first shard.
class IsolationWatch {
 public:
  // The references outlive this object.
  IsolationWatch(const BrokerConfig& config, HostedReplicas& replicas, const MetadataPublisher& metadata,
                 BrokerLifecycle& lifecycle)
      : config_(config),
        replicas_(replicas),
        metadata_(metadata),
        lifecycle_(lifecycle),
        pauses_(*replicas.shards().front()) {}

  // Returns after stop().  One task.
  Task<void> run();
  void stop() { pauses_.stop(); }

 private:
  std::chrono::milliseconds silence_max() const;
  Task<void> hand_over(MetadataImagePtr before);

  const BrokerConfig& config_;
  HostedReplicas& replicas_;
  const MetadataPublisher& metadata_;
  BrokerLifecycle& lifecycle_;
  Periodic pauses_;
};

}  // namespace muir::server
