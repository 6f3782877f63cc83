#pragma once

#include <map>
#include <string>
#include <vector>

#include "server/cli/tiered/store_inventory.h"
#include "server/config/tiering/tiered_store.h"
#include "storage/log/producer_entry.h"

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
};

struct RestoredTopic {
  Uuid id;
  std::vector<RestoredPartition> partitions;
};

// Depends only on the content of the store, so each node computes the same plan.
struct RestorePlan {
  std::map<std::string, RestoredTopic> topics;
  std::int64_t next_producer_id = 0;
  std::vector<std::string> notes;
  std::vector<std::string> losses;  // Name the records that were in the store and are not restored.
};

// Chooses the newest history of each partition.  `topics` are names or ids; empty selects all.  Changes nothing.
storage::StoreResult<RestorePlan> plan_restore(const TieredStore& store, const std::vector<std::string>& topics,
                                               const TieredProgress& progress);

}  // namespace muir::server
