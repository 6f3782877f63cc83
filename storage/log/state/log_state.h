#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "storage/disk/disk.h"
#include "storage/log/files/append_queue.h"
#include "storage/log/files/directory_names.h"
#include "storage/log/files/file_names.h"
#include "storage/log/files/leader_epoch_file.h"
#include "storage/log/files/log_config.h"
#include "storage/log/files/log_mark.h"
#include "storage/log/producers/producer_snapshots.h"
#include "storage/log/producers/producer_state.h"
#include "storage/log/segment/position_cache.h"
#include "storage/log/segment/segment_inventory.h"
#include "storage/log/segment/segment_list.h"
#include "storage/log/segment/segment_trash.h"
#include "storage/log/state/flush_progress.h"
#include "wire/base/clock.h"
#include "wire/base/uuid.h"

namespace muir::storage {

class LogEncryption;  // log_encryption.h

// Offsets at the start of a log or between two segments whose records may have been lost.  See LogGaps.
struct LogGap {
  Offset begin;
  Offset end;  // The base offset of a segment.

  bool operator==(const LogGap&) const = default;
};

// The state that several parts of a Log need: its files, its offsets, and the queues that order changes.
//
// Owner: the Log, which passes it to its parts, to LogLoader and to SegmentRepair.  No other code has access to it.
struct LogState {
  LogState(Disk& log_disk, const Clock& log_clock, std::string log_directory, const LogConfig& log_config);
  ~LogState();

  std::string path(const std::string& file) const { return directory + "/" + file; }
  Offset last_stable_offset() const;
  Offset local_start_offset() const { return std::max(log_start_offset, segments.first()->base_offset()); }
  // Returns the offset at which the segment with this index ends.
  Offset end_offset_of(std::size_t index) const;
  // Returns the first gap that ends above `offset` and above the log start offset.
  std::optional<LogGap> gap_after(Offset offset) const;
  // Returns whether `producers` may be wrong, because no snapshot follows the last gap.  No snapshot is taken
  // meanwhile.
  bool has_gap_in_producers() const;
  // Returns whether a tiered log has lost the snapshot before its first segment.  An empty gap there says so.
  bool lacks_first_producers() const;

  // Fails with closed or log_offline if the log must not be changed.
  Result<void> usable() const;
  // Returns the error for the caller.  An error of the disk takes the log offline, unless file descriptors are lacking
  // or the disk is full: then the caller undoes what it began.
  Error failed(Error error);

  // Writes the file of the leader epochs, if they have changed.
  Task<Result<void>> write_epochs();
  // Lists the segments that no longer grow, except those in [begin, end), which are about to change.  The caller has
  // the turn of `flushes`.
  Task<Result<void>> write_inventory(Offset begin = {}, Offset end = {});
  // Returns whether the inventory has the closed segments, or has to get them.
  bool lists_all_segments() const { return hides_missing_segments() || inventory.has_sizes(); }
  // Returns whether offsets do not show a missing segment, and another replica could supply it.
  bool hides_missing_segments() const;
  // Returns whether the log needs a mark: another copy could repair what that shows.
  bool needs_mark() const { return fills_gaps || has_other_copy; }
  // Makes the mark allow skipped offsets up to `end`.  The caller has the turn of `changes`.
  Task<Result<void>> allow_skips_before(Offset end);
  // Syncs the file of the leader epochs, then the directory.
  Task<Result<void>> sync_names();
  // Moves the files of a segment to the trash and removes its producer snapshot.  Does not change `segments`.
  Task<Result<void>> discard(std::shared_ptr<Segment> segment);
  Task<Result<void>> remove_companions(Offset base_offset);  // Removes the snapshot and the damaged copy of a segment.

  Disk& disk;
  const Clock& clock;
  std::string directory;
  PartitionDirectory name;  // Parsed from `directory`.
  LogConfig config;
  std::optional<Uuid> topic_id;
  bool offline = false;
  bool closed = false;
  bool fills_gaps = false;      // See LogGaps::enable().
  bool has_other_copy = false;  // As in LogOpenParams, and for a log that is being moved here.
  DirectoryNames names;

  SegmentList segments;  // Never empty once the log is open.
  LeaderEpochFile epochs;
  ProducerState producers;
  std::size_t producers_removed_since_roll = 0;  // Before their expiry.  A recovery would load them again.
  ProducerSnapshots snapshots;
  SegmentTrash trash;
  SegmentInventory inventory;
  LogMark mark;
  std::vector<LogGap> gaps;  // In the order of their offsets.
  std::unique_ptr<LogEncryption> encryption;
  bool needs_space = false;  // A change has failed because the disk is full.
  PositionCache positions;

  // Invariant: log_start_offset <= high_watermark <= log_end_offset, flushed.recovery_point() <= log_end_offset.
  Offset log_start_offset;
  Offset high_watermark;
  Offset log_end_offset;
  Offset uploaded_end{0};  // See LogTiering for these three.
  std::optional<Offset> seen_end;
  Offset freeable_end{0};
  FlushProgress flushed;
  std::uint64_t truncations = 0;  // Grows when a truncation begins, and again when it ends.
  bool is_truncating = false;     // The files do not match the offsets.  Stays set if the truncation fails.

  AppendQueue changes;  // Lets one coroutine at a time change the log.
  AppendQueue flushes;  // The same for syncs; taken after `changes` where both are needed.
  AppendQueue rolls;    // Held during a roll, so that no flush begins then.  Taken last.
};

}  // namespace muir::storage
