#pragma once

#include <map>
#include <memory>

#include "server/broker/tiering/follower_rebuilder.h"
#include "server/broker/tiering/kept_fetcher.h"
#include "server/broker/tiering/orphan_sweeper.h"
#include "server/broker/tiering/remote_fetches.h"
#include "server/broker/tiering/segment_uploader.h"
#include "server/broker/tiering/state_uploader.h"
#include "server/broker/tiering/store_watch.h"
#include "server/metadata/publishing/metadata_subscriber.h"
#include "server/replica/partitions/remote_logs.h"

namespace muir::server {

// The tiered storage of a broker (KIP-405; ADR 129).  Every remote.log.manager.task.interval.ms it tells each tiered
// replica what the store has, and lets leaders upload and expire.  The store is called only on pools.
// Owner: the BrokerServer.  Used on the first shard, except the functions of RemoteLogs.
class Tiering final : public RemoteLogs, public MetadataSubscriber {
 public:
  Tiering(TieringDependencies dependencies, TieringSettings settings, const NodeDialer& dialer);

  Task<void> apply(MetadataImagePtr image, const MetadataChanges& changes) override;
  void reconfigure(const BrokerConfig& config);

  // Begins the rounds.
  void start();
  // Makes all tasks end soon.  Only the stop of the shard waits for them, so a hanging store does not keep logs open.
  void stop();

  const TieringSettings& settings() const { return context_.settings; }
  TieringFigures figures() const;
  KeptStore kept_store(storage::Disk& disk);
  SharedKeys* shared_keys() const { return context_.broker.shared_keys; }

  Task<Result<RemoteRead>> read(Partition& partition, PartitionFetch fetch, Offset upper_bound,
                                bool reads_committed) override;
  Task<RemoteFetches::FoundOffset> offset_for(Partition& partition, std::int64_t timestamp, LookupTime time) override;
  Task<void> rebuild_follower(Partition& partition, Offset leader_log_start) override;
  Task<Result<OwnedBytes>> first_producers(Partition& partition) override;

 private:
  using ReplicaPtr = std::shared_ptr<TieredReplica>;

  void follow_topic(const MetadataImage& image, const Uuid& topic_id);
  Task<void> run_rounds();
  Task<void> begin_round();
  Task<void> tend(ReplicaPtr replica, Instant began);
  bool may_free(TieredReplica& replica);
  void report_lag(const TieredReplica& replica, const ReplicaView& view);
  void report_gap(const TieredReplica& replica, const ReplicaView& view);

  TieringContext context_;
  RemoteMetadata metadata_;
  SegmentRemover remover_{context_, metadata_};
  SegmentUploader uploader_{context_, metadata_, remover_};
  OrphanSweeper sweeper_{context_, metadata_, remover_};
  RemoteFetches fetches_{context_, metadata_};
  KeptFetcher kept_{context_, metadata_};
  FollowerRebuilder rebuilder_;
  StoreWatch watch_{context_, metadata_};
  StateUploader state_;
  std::map<Uuid, std::map<PartitionId, ReplicaPtr>> topics_;  // Each topic that may have remote segments.
};

}  // namespace muir::server
