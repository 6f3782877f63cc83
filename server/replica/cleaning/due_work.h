#pragma once

#include <optional>
#include <unordered_set>

#include "server/replica/cleaning/due_partitions.h"

// One round of each periodic task of a shard.  Each task has its own DuePartitions, which outlives the round.
namespace muir::server {

// Proposes to shrink the ISRs with a follower that has lagged for replica.lag.time.max.ms.
Task<void> check_due_isrs(DuePartitions& due);

// Removes the producers that were idle for producer.id.expiration.ms.
Task<void> expire_due_producers(DuePartitions& due);

// Returns when the first segment may be deleted if the log does not change.  A time in the past repeats a deletion that
// has failed.
std::optional<std::int64_t> next_retention(const storage::Log& log);

// Deletes old segments of the logs that are not compacted.  Compacted ones note that they have all deletions.
Task<void> apply_due_retention(DuePartitions& due);

// Does the same for the compacted logs.  Those in `being_cleaned` are left for the next round.
Task<void> apply_due_retention_of_compacted(DuePartitions& due, std::unordered_set<PartitionKey> being_cleaned);

}  // namespace muir::server
