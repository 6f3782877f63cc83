#pragma once

// A replica that copies a compacted log takes each leader epoch to begin at its first remaining batch.  The epoch
// before then seems to end too late, so epochs do not show whether the uncommitted records of another replica have
// diverged.

#include <algorithm>

#include "storage/log/log.h"

namespace muir::server {

// Returns whether `log` has to drop its uncommitted records before it copies more from a source.  That loses nothing,
// because a replica that ends below the high watermark is neither in sync nor eligible as a leader.
inline bool may_hide_divergence(const storage::Log& log, Epoch source_epoch, Offset source_high_watermark) {
  return log.config().cleanup_compact && log.high_watermark() < log.log_end_offset() &&
         log.log_end_offset() < source_high_watermark && log.leader_epochs().latest_epoch() < source_epoch;
}

// Returns the high watermark, or the start of its batch if an old checkpoint has put it into one.
inline Task<Offset> end_of_committed_batches(storage::Log& log) {
  const Offset committed = log.high_watermark();
  const auto next = co_await log.reader().read(committed, 1, true, log.log_end_offset());
  if (!next || next->bytes.file == nullptr) co_return committed;
  co_return std::min(committed, next->base_offset);
}

}  // namespace muir::server
