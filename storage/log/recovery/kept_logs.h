#pragma once

#include <algorithm>
#include <vector>

#include "storage/log/files/stray_directories.h"
#include "wire/base/uuid.h"

namespace muir::storage {

class Segment;
struct LogState;

struct OffsetRange {
  Offset begin;
  Offset end;

  bool operator==(const OffsetRange&) const = default;
};

// A kept log is the remains of a deletion that can be undone.  Its file muir-remains has these numbers.
struct KeptMark {
  Offset start{0};
  Offset high_watermark{0};
  Offset end{0};
  Epoch leader_epoch = kNoEpoch;
  bool is_whole = true;    // False after a restart, which may have followed a power cut, and after a loss of files.
  std::int64_t bytes = 0;  // Its segments have at least so many.
  std::int64_t last_batch = -1;  // The position of the batch before `end` in the last segment, if that is known.

  // The rest is only used for removed records.
  std::int64_t largest_timestamp = 0;
  bool is_closed = false;            // Later removals go elsewhere.
  bool knows_start = true;           // False if the replica has come, or caught up, after the first removal.
  bool knows_end = true;             // False if it has left this disk, or has missed the last removals.
  bool is_tiered = false;            // The store may have what is lacking.
  std::vector<OffsetRange> lacking;  // This replica did not have these on its disk when they were removed.  Sorted.
};

struct SegmentFiles {
  std::optional<Offset> first;
  std::string last_path;
  std::int64_t bytes = 0;
};

// Kept logs leave a tenth of a disk free, or 20 GiB.
inline std::int64_t free_bytes_min(std::int64_t total_bytes) {
  return std::min(total_bytes / 10, std::int64_t{20} << 30);
}

std::string kept_log_path(const std::string& log_dir, std::string_view topic, PartitionId partition, const Uuid& id);
// Returns whether a stray directory with this topic id is a kept log.
bool is_kept_log(const FoundPartition& found, const Uuid& id);

std::optional<KeptMark> parse_kept_mark(std::string_view line);
// Returns nothing if the mark is missing or damaged.
Task<std::optional<KeptMark>> read_kept_mark(Disk& disk, std::string directory);
Task<Result<void>> write_kept_mark(Disk& disk, std::string directory, KeptMark mark);

// A crash leaves nothing that passes for a whole log.
Task<Result<void>> remove_kept_log(Disk& disk, std::string directory);
// Removes the segments that begin below `end`.  Leaves the mark, which then shows that records are missing.
Task<Result<void>> remove_kept_segments(Disk& disk, std::string directory, Offset end = Offset{INT64_MAX});
Task<Result<SegmentFiles>> measure_segments(Disk& disk, std::string directory);
// Returns the position of the batch of `segment` that ends at `end`, or -1.
Task<std::int64_t> position_of_last_batch(Segment& segment, Offset end);
// Returns whether the last batch is damaged.  Recovery would cut it, while other replicas can repair earlier ones.
Task<bool> has_damaged_end(Disk& disk, std::string last_path, KeptMark mark);

// Moves the segments that a log removes to the kept log of LogConfig::kept_id.  Failures lose only kept records.
// The future log of a move keeps no records, but notes where it begins.  Its user holds the log's turn for changes.
class SegmentKeeper {
 public:
  explicit SegmentKeeper(LogState& log);

  // Stores the log start before it rises, so that older records do not return.  Those go to the former kept log.
  Task<void> note_start();
  // Notes that the log begins again at the higher offset `start`, so that it never has the records in between.
  Task<void> note_skip(Offset start);
  // Prepares the removal of the first `count` segments, and returns how many of them are not to be kept.
  Task<std::size_t> prepare(std::size_t count);
  // Removes what is kept, after a segment could not be moved.
  Task<void> give_up();
  // Stores the size of the kept log, after segments have been moved to path().
  Task<void> note_size();
  // Copies the batches that begin below the log start to the newest kept log, unless that is closed.  A replica that
  // `leaves` its disk closes it.
  Task<Result<void>> complete(bool leaves) { return complete_newest(leaves, !leaves); }

  const std::string& path() const { return path_; }

 private:
  bool is_live() const;
  std::string path_of(const Uuid& id) const;
  Task<void> begin_at(Offset start, bool has_skipped);
  Task<Result<void>> complete_newest(bool closes, bool knows_end);
  Task<Result<void>> continue_at(const std::string& path, KeptMark& mark, Offset from);
  Task<Result<void>> copy_head(const std::string& path, KeptMark& mark);
  Task<Result<void>> store(const std::string& path, KeptMark& mark);

  LogState& log_;
  const Uuid id_;
  const std::string path_;  // Empty if nothing is kept.
};

}  // namespace muir::storage
