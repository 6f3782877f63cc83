#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "storage/log/recovery/log_open_params.h"
#include "storage/log/state/log_state.h"

namespace muir::storage {

// Finds the offsets at the start of a log and between its segments whose records are lost.  A gap counts only if the
// LogMark excludes compaction there, or a file shows that it had a segment.  The other replicas fill it (LogGaps).
// Blocking.  Owner: the LogLoader.
class GapSearch {
 public:
  GapSearch(LogState& log, const LogOpenParams& params, const LeaderEpochs& epochs)
      : log_(log), params_(params), epochs_(epochs) {}

  // Notes the traces of missing segments in the sorted names of the directory, before the loader removes any file.
  void note_files(const std::vector<std::string>& names);
  // Notes the segments of the inventory that are not among `names`.
  void note_inventory(const std::vector<std::string>& names);
  // Notes that the segment before `next_base_offset` may have lost its end.
  void suspect_end(Offset next_base_offset) { markers_.insert(next_base_offset); }
  // These make find_gaps() rebuild a segment: in any case, or if no snapshot has the producers before it.
  void rebuild_later(Offset base_offset) { to_rebuild_.insert(base_offset); }
  void check_snapshot_later(Offset base_offset) { first_recovered_ = base_offset; }

  // Returns the base offset of the first missing segment after this one.
  std::optional<Offset> missing_after(Offset base_offset) const;

  // Adds an empty segment where the log should begin, if its first ones are missing, so that the log start offset does
  // not rise.  `first_epoch_start` is of the file of leader epochs.  Returns whether it did.
  Result<bool> keep_lost_start(std::optional<Offset> first_epoch_start);

  // Fills LogState::gaps, and rebuilds the segments that need it.  Batches after damage stay up to `kept_end`.
  Result<void> find_gaps(Offset kept_end);

  Offset checked_epochs_end{0};  // The inventory confirms the epochs below it.

 private:
  Result<void> add_gap_after(Segment& segment, Offset next_base_offset);
  Result<void> check_first_snapshot();
  Result<void> rebuild_segments(Offset kept_end);

  LogState& log_;
  const LogOpenParams& params_;
  const LeaderEpochs& epochs_;
  std::set<Offset> missing_;  // Offsets that lie in a missing segment.
  std::set<Offset> deleted_;  // The base offsets of the segments whose deletion a crash has interrupted.
  std::set<Offset> markers_;  // The offsets in the names of the files with kGapSuffix.
  std::set<Offset> to_rebuild_;
  std::optional<Offset> first_recovered_;
};

}  // namespace muir::storage
