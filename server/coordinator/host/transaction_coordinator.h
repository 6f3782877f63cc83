#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <vector>

#include "server/config/broker_config.h"
#include "server/coordinator/host/coordinator_host.h"
#include "server/coordinator/host/transaction_channels.h"
#include "server/coordinator/transaction/transaction_machine.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/replica/directories/periodic.h"

namespace muir::server {

// The transaction coordinator of this broker, on __transaction_state.  It runs the commands of producers, and completes
// each prepared transaction in the background:
//
//   wait until the decision is committed -> write a marker to every partition -> record that it is complete
//
// Each step is repeated until it succeeds or the partition is unloaded.  The next coordinator then starts again.
// Commands may be called on any shard.  apply(), stop_serving() and close() are called on the first shard.
class TransactionCoordinator final : public CoordinatorHost<TransactionMachine> {
 public:
  // All of these outlive the coordinator.
  struct Dependencies {
    HostedReplicas& replicas;
    const MetadataCache& metadata;
    GroupCoordinator& groups;
    std::function<Task<Result<ProducerId>>()> next_producer_id;  // Called on the first shard.
    std::function<NodeDialer(Shard&)> make_dialer;
  };

  TransactionCoordinator(const BrokerConfig& config, Dependencies dependencies);

  // --- commands for the ids that this broker coordinates
  Task<ProducerGrant> init_producer_id(InitCommand command);
  Task<wire::ErrorCode> add_partitions(TransactionalProducer who, const PartitionSet& partitions);
  Task<PartitionErrors> verify_partitions(TransactionalProducer who, const PartitionSet& partitions);
  Task<ProducerGrant> end_transaction(TransactionalProducer who, bool commits);

  // --- for the partitions that this broker leads
  // Asks the producer's coordinator, on whichever broker, to verify the partitions, or in version 2 to add them.
  Task<PartitionErrors> ask_coordinator(TransactionalProducer who, const PartitionSet& partitions);
  const MarkerWriter& markers() const { return markers_; }
  // transaction.partition.verification.enable.  Both may be called on any thread.
  bool verifies_partitions() const { return verifies_partitions_; }
  void reconfigure(const BrokerConfig& config);

  Task<void> apply(MetadataImagePtr image, const MetadataChanges& changes) override;

  // Ends every wait, except those for the replicas of markers.  Later commands fail with NOT_COORDINATOR.
  Task<void> stop_serving();
  // Waits for the background tasks.  Called after stop_serving(), once the partitions are stopped.
  Task<void> close();

  // Stores the outcome of a transaction in these notes of deletions, and returns whether that is done.  May be empty.
  std::function<Task<bool>(std::vector<Uuid> notes, ProducerId producer, bool is_commit)> store_outcome;

 private:
  using HostedPtr = std::shared_ptr<StateMachinePartition>;
  using Grant = std::function<Task<ProducerGrant>(TransactionMachine::FreshId)>;

  // The connections and completion tasks of one data shard.  Used only on that shard.
  struct OnShard {
    OnShard(Shard& shard, const MarkerWriter& local, const TransactionChannels::Settings& settings)
        : channels(shard, local, settings), pauses(shard) {}

    TransactionChannels channels;
    Periodic pauses;
    TaskGroup completing;
  };

  OnShard& here() const { return *on_shards_[Shard::current()->id().value]; }
  Task<void> on_each_shard(std::function<Task<void>(OnShard&)> visit) const;
  Task<ProducerGrant> with_fresh_id(Grant grant) const;
  template <class F>
  Task<ProducerGrant> execute_grant(std::string_view transactional_id, F decide);

  // transaction_completion.cc
  void start_completions(StateMachinePartition& hosted);
  Task<void> complete(HostedPtr hosted, PreparedTransaction prepared);
  Task<void> write_markers(StateMachinePartition& hosted, const PreparedTransaction& prepared, PartitionSet& unmarked,
                           MetadataImagePtr& newest);
  Task<bool> note_outcome(const TransactionMetadata& metadata, MetadataImagePtr image);
  Task<MetadataImagePtr> newest_image() const { co_return newest_image_; }

  const Dependencies dependencies_;
  const NodeId node_id_;
  const TransactionSettings settings_;
  const MarkerWriter markers_;
  std::vector<std::unique_ptr<OnShard>> on_shards_;
  MetadataImagePtr newest_image_;  // Used on the first shard.  Newer than or equal to the image of every shard.
  std::atomic<TransactionVersion> cluster_version_{TransactionVersion::v0};
  std::atomic<bool> verifies_partitions_;
};

}  // namespace muir::server
