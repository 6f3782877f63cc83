#pragma once

#include <memory>
#include <span>
#include <vector>

#include "server/broker/tiering/tiered_replica.h"
#include "storage/tiering/remote_expiry.h"

namespace muir::server {

// Deletes remote segments.  A deletion that fails is in the next plan again.
// Owner: the Tiering, on the first shard.
class SegmentRemover {
 public:
  SegmentRemover(TieringContext& context, RemoteMetadata& metadata);

  // Applies retention, or remote.log.delete.on.disable, to a partition that this broker leads.  `view` is new.  While
  // an earlier call deletes objects, it only raises the log start.
  Task<void> expire(std::shared_ptr<TieredReplica> replica, ReplicaView view);

  // Deletes the segments of a partition if its topic no longer exists.
  Task<void> remove_deleted(storage::RemotePartition partition);

  // Begins the deletion of an upload that has failed.  A later expire() repeats and finishes it.
  Task<void> discard_upload(storage::SegmentAddress address);

 private:
  using Segments = std::vector<storage::RemoteSegment>;

  storage::ExpiryPlan plan_for(const TieredReplica& replica, const ReplicaView& view) const;
  std::vector<Uuid> all_due(const storage::RemoteSegments& segments, const Uuid& running_upload) const;
  Segments find_all(const storage::RemotePartition& partition, std::span<const Uuid> ids) const;
  Task<void> carry_out(TieredReplica& replica, const ReplicaView& view, storage::ExpiryPlan plan);
  Task<void> remove(storage::RemotePartition partition, std::vector<Uuid> ids, TieringLevels& levels);
  Task<bool> remove_objects(storage::RemotePartition partition, storage::RemoteSegment segment);

  TieringContext& context_;
  RemoteMetadata& metadata_;
  Pool pool_;
};

}  // namespace muir::server
