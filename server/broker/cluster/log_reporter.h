#pragma once

#include <set>
#include <span>

#include "server/broker/cluster/broker_lifecycle.h"
#include "server/metadata/image/log_report.h"
#include "server/replica/directories/periodic.h"
#include "server/replica/partitions/hosted_replicas.h"

namespace muir::server {

// Tells the controller where the logs of this broker end while their partitions have no leader, so that it can elect
// the best one (ADR 133).  It repeats that, because the controller keeps reports only in its memory.
// Owner: the BrokerServer; used on the first shard.  It subscribes after the ReplicaManager.
class LogReporter final : public MetadataSubscriber {
 public:
  // The references outlive this object.
  LogReporter(NodeId self, HostedReplicas& replicas, ControllerChannel& controller, const BrokerLifecycle& lifecycle)
      : self_(self),
        replicas_(replicas),
        controller_(controller),
        lifecycle_(lifecycle),
        pauses_(*replicas.shards().front()) {}

  Task<void> apply(MetadataImagePtr image, const MetadataChanges& changes) override;
  // Asks the controller to remove the leader of this epoch, and to compare the logs.
  Task<void> object(PartitionKey key, Epoch leader_epoch);
  void stop() { pauses_.stop(); }

 private:
  bool needs_report(const PartitionRegistration* partition) const;
  void note_topic(const MetadataImage& before, const TopicImage& topic);
  Task<void> keep_reporting();
  Task<void> report_all();
  Task<void> send(std::span<const LogReport> reports, std::uint32_t tag = kLogReportsTag);

  const NodeId self_;
  HostedReplicas& replicas_;
  ControllerChannel& controller_;
  const BrokerLifecycle& lifecycle_;
  Periodic pauses_;
  MetadataImagePtr image_ = std::make_shared<const MetadataImage>();
  std::set<PartitionKey> leaderless_;
  Instant next_report_{};
  bool is_reporting_ = false;
};

}  // namespace muir::server
