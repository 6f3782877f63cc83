#pragma once

#include "server/replica/partitions/hosted_replicas.h"

namespace muir::server {

// Reads a log up to `end` as a client would, which repairs its damage from other replicas (ADR 069).  Ends early at
// damage that cannot be repaired, or when `is_stopping` is set.  May be called on any shard.
Task<void> verify_log(HostedReplicas& replicas, PartitionKey key, Offset end, const bool& is_stopping);

}  // namespace muir::server
