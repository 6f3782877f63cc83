#pragma once

#include <optional>

#include "storage/log/log.h"

namespace muir::storage {

// Ends a recovered log where a closed segment has lost its unsynced end between two batches, which recovery does not
// notice.  A replica would continue after the gap, and never fetch these records again.  Returns the new end offset, or
// nothing if there is no such gap.  Gaps below `kept_end` stay, for the caller to fill.
// Leaves a log alone that is or was compacted, because compaction leaves gaps too.  Blocking: `disk` must respond
// inline.
Result<std::optional<Offset>> cut_at_unsynced_gap(Disk& disk, Log& log, Offset kept_end);

// Returns false if the checkpoint of the cleaner shows that it has not compacted the log in `directory`.  Blocking.
bool may_have_been_cleaned(Disk& disk, const std::string& directory, bool if_unknown);

}  // namespace muir::storage
