#pragma once

#include "storage/log/leader_epochs.h"
#include "storage/log/segment_list.h"

namespace muir::storage {

// Returns whether the batches contradict the latest entries of `epochs`, which decide elections and truncations.
// Neither has a checksum for its epochs, so it takes two neighbouring batches to overrule the file.  Blocking.
Result<bool> batches_contradict(const LeaderEpochs& epochs, const SegmentList& segments);

}  // namespace muir::storage
