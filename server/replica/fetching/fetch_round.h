#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "server/replica/fetching/fetch_watches.h"
#include "server/replica/fetching/fetched_partition.h"
#include "server/replica/partitions/hosted_replicas.h"
#include "storage/disk/memory_file.h"

namespace muir::server {

// A partition of a fetch in progress.
struct FetchItem {
  FetchPartition wanted;
  PartitionKey key;
  FetchedPartition answer;
  bool is_stale = true;     // Not read yet, or it has moved since.
  bool is_refused = false;  // It is not read at all, and comes last in the response.

  std::uint64_t memory_bytes() const { return storage::MemoryFile::bytes_of(answer.read.records).size(); }
  bool awaits_store() const { return answer.read.is_remote && !answer.error; }
};

// What holds for every round of one fetch.
struct FetchPlan {
  HostedReplicas* replicas = nullptr;
  FetchReader reader;
  std::uint64_t bytes_max = 0;
  std::uint64_t memory_bytes_max = INT32_MAX;  // Of these, the decrypted, remote and recent records.
  // Only read_stale() uses the rest.
  FetchWatches* watches = nullptr;
  std::int64_t min_bytes = 0;
  bool may_wait = false;
  bool has_session = false;
};

// Reads the stale items, each at its home and all shards at once, and watches those that may have to be read again.
// A follower's progress is taken from the first round.  The watches of `forgotten` end.
// Within a shard, and over all in the end, the limits are Kafka's: in order, until `bytes_max` is used up, and the
// first batch of the first partition that has any whatever its size (KIP-74).
Task<void> read_stale(const FetchPlan& plan, std::vector<FetchItem>& items, bool first_round,
                      std::span<const FetchSlotId> forgotten = {});

// Reads the items that await the remote store, all at once.  Each reserves its limit of bytes beforehand.
Task<void> read_remote(const FetchPlan& plan, std::vector<FetchItem>& items);

// Returns how much of `min_bytes` a partition has, returned or not: a batch that does not fit into the response counts
// up to the limit of its partition.  Records in a later segment count as `min_bytes`, because Kafka does not let a
// reader with a backlog wait.
std::uint64_t available_bytes(const FetchPartition& wanted, const PartitionRead& read, std::uint64_t min_bytes);

// Returns whether items that were not read have `min_bytes` in that sense.
Task<bool> has_backlog(const FetchPlan& plan, std::vector<FetchItem>& items, std::uint64_t min_bytes);

}  // namespace muir::server
