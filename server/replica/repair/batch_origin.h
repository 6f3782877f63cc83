#pragma once

#include <cstdint>

#include "storage/log/files/leader_epochs.h"

namespace muir::server {

// How sure it is that a batch of another replica belongs into a gap, and is not one that a later leader has replaced.
enum class BatchOrigin : std::uint8_t { foreign, possible, certain };

// Determines the origin of a batch.  `epochs` may lack the epochs that begin in the gap.  Pure.
struct OriginEvidence {
  // Two logs have the same batches up to one that has the same offset and leader epoch in both (KIP-101).
  BatchOrigin origin_of(Offset last_offset, Epoch epoch) const {
    const auto stored = epochs.epoch_for_offset(last_offset), after_gap = epochs.epoch_for_offset(gap_end);
    const bool is_committed = last_offset < source_high_watermark;
    if (epoch == after_gap || (is_committed && (is_in_sync || epoch == stored))) return BatchOrigin::certain;
    const bool is_in_order = stored < epoch && epoch < after_gap.value_or(Epoch{INT32_MAX});
    return epoch == stored || (is_in_sync && is_in_order) ? BatchOrigin::possible : BatchOrigin::foreign;
  }

  const storage::LeaderEpochs& epochs;
  Offset gap_end;
  Offset source_high_watermark;
  bool is_in_sync = false;  // Otherwise this log may be the one that has diverged.
};

}  // namespace muir::server
