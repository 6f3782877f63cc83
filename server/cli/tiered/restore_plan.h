#pragma once

#include <map>
#include <string>
#include <vector>

#include "server/cli/tiered/cluster_backup.h"
#include "server/cli/tiered/store_inventory.h"
#include "server/config/tiering/tiered_store.h"
#include "storage/log/producers/producer_entry.h"

namespace muir::server {

// The log of a partition, as far as the store has it.  Without segments it is empty.
struct RestoredPartition {
  std::vector<storage::RemoteSegment> segments;  // With those of other histories, so that retention deletes them.
  Offset start_offset{0};
  Offset end_offset{0};
  storage::LeaderEpochs epochs;
  Epoch next_epoch{0};  // Above all epochs in the store.
  OwnedBytes producer_snapshot;
  std::vector<storage::ProducerEntry> open_transactions;
  std::int64_t largest_producer_id = 0;
  bool is_encrypted_at_rest = false;
  std::optional<Offset> gap_start;  // The store has older records, but none from here to the start offset.
  std::optional<PieceChain> chain;  // Instead of segments.
};

struct RestoredTopic {
  Uuid id;
  std::vector<RestoredPartition> partitions;
  bool has_segments = false;
  std::string name_in_store = {};  // The topic name that its segments have.  An undelete may have renamed the topic.
};

// Depends only on the content of the store, so each node computes the same plan.
struct RestorePlan {
  std::map<std::string, RestoredTopic> topics;
  ClusterBackup backup;
  RestoredPartition usage;  // The log of __muir_usage.
  std::int32_t offsets_partitions = 0;
  std::int64_t next_producer_id = 0;
  std::vector<std::string> notes;
  std::vector<std::string> losses;  // Name the records that were in the store and are not restored.
};

struct RestoreChoice {
  std::vector<std::string> topics;  // Names or ids.  Empty: all.
  std::string lineage;              // Empty: the only cluster that has segments.
  std::string secrets_key_file;
};

// Chooses the newest history of each partition.  Changes nothing.
storage::StoreResult<RestorePlan> plan_restore(const TieredStore& store, const RestoreChoice& choice,
                                               const TieredProgress& progress);

// Sets `plan.backup`, and removes the segments of other clusters and of deleted topics from `inventory`.
storage::StoreResult<> choose_backup(const TieredStore& store, const std::vector<ClusterBackup>& all,
                                     const RestoreChoice& choice, StoreInventory& inventory, RestorePlan& plan);

// Adds the topics and partitions without segments, fits the offsets of groups to the logs, and notes what is missing.
void add_backup_to_plan(const RestoreChoice& choice, RestorePlan& plan);

// Gives the partition the newest complete chain of pieces that the key opens, and notes what is lost.
void choose_chain(const storage::RemotePartition& name, RestoredPartition& partition, RestorePlan& plan);

// Downloads the pieces, and visits each batch once, in order.  Blocks.
using BatchVisitor = std::function<Result<>(ByteView batch, Offset end)>;
storage::StoreResult<> visit_chain(const TieredStore& store, const ClusterBackup& backup, const PieceChain& chain,
                                   const BatchVisitor& visit);

}  // namespace muir::server
