#pragma once

#include "storage/log/files/leader_epochs.h"
#include "storage/log/segment/segment_list.h"

namespace muir::storage {

// Returns whether the batches at the starts of the epochs from `from` on, or at the end of the log, show that `epochs`
// is wrong.  A single batch whose epoch is out of order does not, because no checksum covers that field.  If the
// epochs `are_in_doubt` by their checksum, the end of each segment is read too, and a batch needs no neighbours.
// Blocks.
Result<bool> batches_contradict(const LeaderEpochs& epochs, const SegmentList& segments, Offset from,
                                bool are_in_doubt);

// Adds the epochs of the batches that lie before the first of `epochs`, which has one.  Blocks.
Result<void> prepend_epochs_of(const SegmentList& segments, LeaderEpochs& epochs);

}  // namespace muir::storage
