#pragma once

#include <cstdint>
#include <vector>

#include "server/replica/fetching/fetch_wait.h"
#include "server/replica/fetching/fetched_partition.h"
#include "server/replica/partitions/hosted_replicas.h"

namespace muir::server {

// A partition of a fetch in progress.
struct FetchItem {
  FetchPartition wanted;
  PartitionKey key;
  FetchedPartition answer;
  bool is_stale = true;  // Not read yet, or it has moved since.
};

// What holds for every round of one fetch.
struct FetchPlan {
  HostedReplicas* replicas;
  FetchReader reader;
  std::uint64_t bytes_max;
};

// Reads the stale items, each at its home and all shards at once; `first_round` is the one that a follower's progress
// is taken from.  Within a shard, and over all in the end, the limits are Kafka's: in order, until `bytes_max` is used
// up, and the first batch of the first partition that has any whatever its size (KIP-74).
Task<void> read_stale(const FetchPlan& plan, std::vector<FetchItem>& items, bool first_round);

// Whether there are `min_bytes` to read, returned or not: a batch that does not fit into the response counts up to the
// limit of its partition.  Also true if a partition has records in a later segment than that of the fetch offset. Kafka
// does not let a reader with a backlog wait.
Task<bool> has_backlog(const FetchPlan& plan, std::vector<FetchItem>& items, std::uint64_t min_bytes);

// Waits until an item may have moved (and marks it stale), false at the deadline.  Begins where the last round ended:
// what moved between a read and this call counts.
Task<bool> await_moves(const FetchPlan& plan, std::vector<FetchItem>& items, FetchWait& wait, Instant deadline);

}  // namespace muir::server
