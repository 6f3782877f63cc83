#pragma once

#include <optional>

#include "storage/log/log.h"

namespace muir::storage {

// Ends a recovered log where a closed segment has lost its unsynced end between two batches, which recovery does not
// notice.  A replica would continue after the gap, and never fetch these records again.  Returns the new end offset, or
// nothing if there is no such gap.  Gaps below `kept_end` stay, for the caller to fill.
// So do those that compaction may have left.  Blocking: `disk` must respond inline.
Result<std::optional<Offset>> cut_at_unsynced_gap(Disk& disk, Log& log, Offset kept_end);

}  // namespace muir::storage
