#pragma once

#include <cstdint>
#include <string_view>

#include "server/coordinator/transaction/transaction_metadata.h"
#include "server/replica/partitions/partition.h"

namespace muir::server {

// The end of a transaction, as its coordinator tells it to each partition.
struct TransactionMarker {
  ProducerIdAndEpoch producer;
  bool is_commit = false;
  Epoch coordinator_epoch;  // The leader epoch of the coordinator's partition.  It fences earlier coordinators.
  TransactionVersion version = TransactionVersion::v0;
  std::string_view tenant_prefix{};  // That of the transactional id: see GroupCoordinator::stored_producer_id().
  bool resets_epochs = false;        // The partition accepts both epochs even if it has seen higher ones.
};

// The tagged field of a marker in WriteTxnMarkers that has its `tenant_prefix`.
inline constexpr std::uint32_t kMarkerTenantTag = 19'797;

// Appends the marker as the leader of `partition`.  Does not wait for the replicas.
Task<AppendResult> append_marker(Partition& partition, TransactionMarker marker, std::int64_t now_ms);

}  // namespace muir::server
