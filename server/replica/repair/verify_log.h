#pragma once

#include "server/replica/partitions/hosted_replicas.h"

namespace muir::server {

// Reads a log up to `end` as a client would, which repairs its damage from other replicas (ADR 069).  Ends early at
// damage that cannot be repaired, or when `is_stopping` is set.  May be called on any shard.
Task<void> verify_log(HostedReplicas& replicas, PartitionKey key, Offset end, const bool& is_stopping);

struct VerifiedBatches {
  Offset end;                // Where to continue.
  storage::FileSlice bytes;  // Empty after a repair.
};

// Does one step of that, on the shard of the partition.  Fails if damage cannot be repaired.
Task<Result<VerifiedBatches>> verify_next_batches(Partition& partition, Offset from, Offset end);

// Drops these bytes and some before them.  A large page that reaches beyond them goes only `with_following`.
void remove_from_page_cache(const storage::FileSlice& slice, bool with_following);

}  // namespace muir::server
