#pragma once

#include <unordered_set>

#include "server/replica/partitions/due_partitions.h"

// One round of each periodic task of a shard.  Each task has its own DuePartitions, which outlives the round.
namespace muir::server {

// Proposes to shrink the ISRs with a follower that has lagged for replica.lag.time.max.ms.
Task<void> check_due_isrs(DuePartitions& due);

// Removes the producers that were idle for producer.id.expiration.ms.
Task<void> expire_due_producers(DuePartitions& due);

// Deletes old segments of the logs that are not compacted.
Task<void> apply_due_retention(DuePartitions& due);

// Does the same for the compacted logs.  Those in `being_cleaned` are left for the next round.
Task<void> apply_due_retention_of_compacted(DuePartitions& due, std::unordered_set<PartitionKey> being_cleaned);

}  // namespace muir::server
