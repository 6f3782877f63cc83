#pragma once

#include <chrono>
#include <set>
#include <vector>

#include "server/broker/cluster/broker_lifecycle.h"
#include "server/replica/directories/periodic.h"
#include "server/replica/partitions/hosted_replicas.h"
#include "server/transport/node_dialer.h"

namespace muir::server {

// Hands over the leadership of a broker that reaches the controller, but that no follower reaches, for example behind a
// wrong firewall rule.  It needs two silent followers, because with one it is not known which side has the fault.
// It must reach all of them itself: if replication is blocked everywhere, another leader would be no better.
// It keeps a partition in which it has acknowledged records that the followers lack.
// Owner: the BrokerServer; used on the first shard.
class IsolationWatch {
 public:
  // The references outlive this object.
  IsolationWatch(const BrokerConfig& config, HostedReplicas& replicas, const MetadataPublisher& metadata,
                 BrokerLifecycle& lifecycle, NodeDialer dialer)
      : config_(config),
        replicas_(replicas),
        metadata_(metadata),
        lifecycle_(lifecycle),
        dialer_(std::move(dialer)),
        pauses_(*replicas.shards().front()) {}

  // Returns after stop().  One task.
  Task<void> run();
  void stop() {
    attempt_.cancel();
    pauses_.stop();
  }

 private:
  struct Leadership {
    std::vector<PartitionKey> partitions;
    std::set<NodeId> followers;  // Those that are in sync.
  };

  std::chrono::milliseconds silence_max() const;
  Task<Leadership> leadership_since(MetadataImagePtr before) const;
  Task<bool> reaches(const std::set<NodeId>& brokers);
  Task<void> hand_over(MetadataImagePtr before, const std::set<NodeId>& reached);

  const BrokerConfig& config_;
  HostedReplicas& replicas_;
  const MetadataPublisher& metadata_;
  BrokerLifecycle& lifecycle_;
  NodeDialer dialer_;
  ConnectAttempt attempt_;
  Periodic pauses_;
};

}  // namespace muir::server
