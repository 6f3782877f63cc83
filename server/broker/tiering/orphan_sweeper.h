#pragma once

#include <map>
#include <set>

#include "server/broker/tiering/segment_remover.h"

namespace muir::server {

// Decides when this broker removes the remote segments of a topic that no longer exists.  The last leader of a
// partition does so at once.  In case it cannot, the leader of the metadata partition follows: soon if it has seen the
// deletion, otherwise after muir.tiered.orphan.delay.ms, since the cluster's metadata may only have been lost.
// Owner: the Tiering, on the first shard.
class OrphanSweeper {
 public:
  OrphanSweeper(TieringContext& context, RemoteMetadata& metadata, SegmentRemover& remover)
      : context_(context), metadata_(metadata), remover_(remover) {}

  void note_deletion(const Uuid& topic_id) { seen_deletions_.emplace(topic_id, context_.now()); }
  void note_last_leader(const storage::RemotePartition& partition);
  void note_return(const Uuid& topic_id) { seen_deletions_.erase(topic_id); }

  // Starts the work of one round in the background.
  void begin_round(Instant began);

 private:
  struct Orphan {
    storage::RemotePartition partition;
    Instant due;
    bool is_being_removed = false;
  };

  Task<void> find_orphans(PartitionId metadata_partition, Instant began);
  Task<void> remove(Orphan& orphan, Instant began);

  TieringContext& context_;
  RemoteMetadata& metadata_;
  SegmentRemover& remover_;
  std::map<Uuid, Instant> seen_deletions_;
  std::map<PartitionKey, Orphan> orphans_;
  std::set<PartitionId> being_searched_;
};

}  // namespace muir::server
