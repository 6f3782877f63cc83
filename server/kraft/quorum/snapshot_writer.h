#pragma once

#include "server/kraft/quorum/metadata_quorum.h"
#include "server/metadata/image/metadata_image.h"

namespace muir::server {

// Writes the snapshots by which a node's metadata log stays short, and logs the outcome.
// Owner: the controller, or the broker on a node without one; used on the controller's shard.
class SnapshotWriter {
 public:
  // Both outlive this object.
  SnapshotWriter(MetadataQuorum& quorum, const Clock& clock) : quorum_(quorum), clock_(clock) {}

  bool is_due() const { return quorum_.snapshots().is_due() && next_attempt_ <= clock_.now(); }

  // `image` is the committed state below `end`.  `timestamp_ms` is that of its last batch.
  Task<void> write(const MetadataImage& image, storage::OffsetAndEpoch end, std::int64_t timestamp_ms);

 private:
  MetadataQuorum& quorum_;
  const Clock& clock_;
  Instant next_attempt_{};
};

}  // namespace muir::server
