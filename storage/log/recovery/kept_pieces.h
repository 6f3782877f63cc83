#pragma once

#include <string>
#include <vector>

#include "storage/log/recovery/kept_logs.h"

// A kept log may have only some of the removed records.  These functions read its ranges, and add those that the
// tiered store or another disk has.
namespace muir::storage {

// Returns the ranges that are in `files`, in their order.  `counts_store` includes those of the tiered store.
std::vector<OffsetRange> held_ranges(const KeptMark& mark, const SegmentFiles& files, bool counts_store);

// One step of reading the last segment that has offsets of `wanted`.
struct KeptRead {
  OffsetRange wanted;
  std::int64_t position = 0;    // Where the last step has ended.
  Offset plain_end{INT64_MAX};  // The reader can use only encrypted batches from this offset on.
};
struct KeptBatches {
  Offset begin;                // The segment has all batches from here to the end of `wanted`.
  std::int64_t position = -1;  // For the next step, or -1 after the last one.
  OwnedBytes bytes;            // Whole batches as they are stored, about a MiB at most.
};
// Fails with closed if the kept log does not have these offsets, and with corrupt_batch for one that is damaged.
Task<Result<KeptBatches>> read_kept_batches(Disk& disk, std::string directory, KeptRead read);
// Returns KeptRead::plain_end for batches that are added to this kept log.
Task<Offset> plain_end_of_kept_log(Disk& disk, std::string directory);

// Returns whether this kept log may grow by `bytes`, after `pending_bytes` that are not in a segment yet.  On a disk
// with less than free_bytes_min(), it may take a tenth of what is free.  Blocks.
bool has_room_for_kept_bytes(Disk& disk, const std::string& directory, std::int64_t bytes, std::int64_t pending_bytes);
// Returns the file in which the fetched batches are collected.
std::string fetched_segment_path(const std::string& directory);
// Makes that synced file a segment.  It fills a lacking range, or else it ends where the first segment begins.  Without
// any offsets between the two, only the start is lowered.  Fails with closed if the log does not need the offsets.
Task<Result<void>> add_fetched_segment(Disk& disk, std::string directory, OffsetRange offsets);

// Removes the batches from `from` on, which are in the log again after a move or a crash.  Leaves a last segment that
// begins there, because that is replaced.  The caller stores `mark`.
Task<Result<void>> cut_kept_log(Disk& disk, std::string directory, KeptMark& mark, Offset from);

}  // namespace muir::storage
