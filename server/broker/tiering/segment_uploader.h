#pragma once

#include <memory>

#include "server/broker/tiering/segment_remover.h"
#include "server/broker/tiering/tiered_replica.h"
#include "server/replica/partitions/replication_quota.h"
#include "server/runtime/job_queue.h"

namespace muir::server {

// Copies the closed segments of leaders to the store, in order for each partition.  Tenants take turns.
// Owner: the Tiering, on the first shard.
class SegmentUploader {
 public:
  // No attempt begins while so many failed ones wait for their deletion.  Each adds records to the metadata topic.
  static constexpr std::size_t kFailedUploadsMax = 16;

  SegmentUploader(TieringContext& context, RemoteMetadata& metadata, SegmentRemover& remover);

  // Uploads segments until none is due or one fails.  One call at a time for each replica.
  Task<void> run(std::shared_ptr<TieredReplica> replica);

  void apply_settings() { quota_.set_bytes_per_second(context_.settings.copy_bytes_per_second); }

 private:
  Task<bool> upload_next(TieredReplica& replica, TransferOwner owner);
  Task<bool> upload(TieredReplica& replica, TransferOwner owner, storage::SegmentAddress address,
                    storage::SegmentUpload content);
  Task<bool> can_write(const TieredReplica& replica, TransferOwner owner);
  Task<bool> finish(storage::SegmentAddress address);
  bool admit(const TieredReplica& replica, std::size_t bytes);
  void start_next();

  TieringContext& context_;
  RemoteMetadata& metadata_;
  SegmentRemover& remover_;
  JobQueue<Completion<bool>*> turns_;  // An upload opens its files and writes its record only when a thread is free.
  ReplicationQuota quota_;
  Pool pool_;
};

}  // namespace muir::server
