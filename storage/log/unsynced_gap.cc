#include "storage/log/unsynced_gap.h"

#include <algorithm>

#include "storage/log/compaction/segment_batches.h"

namespace muir::storage {
namespace {

Result<Offset> end_offset_of(Disk& disk, const CleanableLog& log, const CleanableSegment& segment) {
  auto batches = SegmentBatches::open(disk, log, segment, BatchScanner::kSequentialChunkBytes);
  if (!batches) return batches.error();
  for (Offset end = segment.base_offset;;) {
    const auto batch = batches->next();
    if (!batch) return batch.error();
    if (!*batch) return end;
    end = (*batch)->last_offset() + 1;
  }
}

// A gap that begins below the recovery point was there when the log was synced.
Result<std::optional<Offset>> find_gap(Disk& disk, Log& log, Offset kept_end) {
  const CleanableLog files = log.compactor().cleanable();
  for (std::size_t i = log.recovery().has_lost_start ? 1 : 0; i + 1 < files.segments.size(); ++i) {
    const Offset next = files.segments[i + 1].base_offset;
    if (next <= std::max({log.recovery_point(), log.log_start_offset(), log.gaps().skips_end()})) continue;
    if (next <= kept_end && next < log.log_end_offset()) continue;  // Followers could not pass a gap at the end.
    const auto end = end_offset_of(disk, files, files.segments[i]);
    if (!end) return end.error();
    if (*end < next && *end >= log.recovery_point()) return std::optional(*end);
  }
  return std::optional<Offset>();
}

}  // namespace

Result<std::optional<Offset>> cut_at_unsynced_gap(Disk& disk, Log& log, Offset kept_end) {
  if (log.config().cleanup_compact || log.segment_count() < 2) return std::optional<Offset>();
  auto gap = find_gap(disk, log, kept_end);
  if (!gap || !*gap) return gap;
  if (**gap < log.log_start_offset()) {
    const auto emptied = log.truncator().truncate_fully_and_start_at(log.log_start_offset()).run_inline();
    if (!emptied) return emptied.error();
  } else if (const auto truncated = log.truncator().truncate_to(**gap).run_inline(); !truncated) {
    return truncated.error();
  }
  return std::optional(log.log_end_offset());
}

}  // namespace muir::storage
