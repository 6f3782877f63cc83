#pragma once

#include <cstdint>

#include "server/coordinator/transaction/transaction_metadata.h"
#include "server/replica/partitions/partition.h"

namespace muir::server {

// The end of a transaction, as its coordinator tells it to each partition.
struct TransactionMarker {
  ProducerIdAndEpoch producer;
  bool is_commit = false;
  Epoch coordinator_epoch;  // The leader epoch of the coordinator's partition.  It fences earlier coordinators.
  TransactionVersion version = TransactionVersion::v0;
};

// Appends the marker as the leader of `partition`.  Does not wait for the replicas.
Task<AppendResult> append_marker(Partition& partition, TransactionMarker marker, std::int64_t now_ms);

}  // namespace muir::server
