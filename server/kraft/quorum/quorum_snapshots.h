#pragma once

#include "server/kraft/quorum/quorum_core.h"

namespace muir::server {

// Writes the snapshots of the metadata log.  Owner: the MetadataQuorum.
class QuorumSnapshots {
 public:
  explicit QuorumSnapshots(QuorumCore& core) : core_(core), last_snapshot_at_(core.clock.now()) {}

  // Writes the state of a listener after the batch that ends at `id`, whole or not at all.  Then trims older snapshots
  // and the log by metadata.max.retention.*.  Fails with invalid_snapshot.
  Task<Result<void>> write(storage::OffsetAndEpoch id, std::int64_t last_contained_timestamp_ms,
                           std::vector<OwnedBytes> records);
  // Decides by metadata.log.max.record.bytes.between.snapshots and metadata.log.max.snapshot.interval.ms.
  bool is_due() const;

 private:
  Task<Result<void>> check_snapshot_id(storage::OffsetAndEpoch id);

  QuorumCore& core_;
  Instant last_snapshot_at_;
};

}  // namespace muir::server
