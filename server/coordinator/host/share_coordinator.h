#pragma once

#include <chrono>
#include <set>
#include <vector>

#include "server/config/broker_config.h"
#include "server/coordinator/host/coordinator_host.h"
#include "server/coordinator/share_state/share_state_machine.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/replica/directories/periodic.h"

namespace muir::server {

// The share coordinator of this broker.  It keeps the state of share partitions in __share_group_state, and prunes that
// topic.  Commands may be called on any shard, all other functions on the first one.  Owner: the broker.
class ShareCoordinator final : public CoordinatorHost<ShareStateMachine> {
 public:
  // `replicas` and `metadata` outlive the coordinator.
  ShareCoordinator(const BrokerConfig& config, HostedReplicas& replicas, const MetadataCache& metadata);

  // --- commands
  // Both set the result of a command.  They fail as CoordinatorHost::execute(), too.
  Task<void> run(ShareStateCommand& command);
  Task<void> run_all(std::vector<ShareStateCommand>& commands);
  // Deletes the states whose keys match.  Returns true if there was none, and all partitions are loaded.
  Task<bool> remove_if(ShareStateMachine::KeyFilter matches);

  // Also deletes the states of deleted topics, in the background.
  Task<void> apply(MetadataImagePtr image, const MetadataChanges& changes) override;

  // Begins to prune the log.
  void start();
  // Ends every wait.  Later commands fail with NOT_COORDINATOR.
  Task<void> stop_serving();
  // Waits for the background tasks.  Called after stop_serving(), once the partitions are stopped.
  Task<void> close() { return background_.close(); }

 private:
  Task<void> remove_deleted_topics();
  Task<void> prune_all();
  Task<void> prune(PartitionKey key);

  HostedReplicas& replicas_;
  const MetadataCache& metadata_;
  const ShareStateMachine::Settings settings_;
  const std::chrono::milliseconds prune_interval_;
  Periodic periodic_;
  TaskGroup background_;
  std::set<Uuid> deleted_topics_;  // The removal of their states has not begun.
  bool is_removing_ = false;
  bool is_stopped_ = false;
};

}  // namespace muir::server
