#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "storage/log/log.h"

namespace muir::storage {

// Finds the records that a log has lost at its start or between two segments, while it is opened.  A result is only a
// suspicion: the other replicas decide (LogGaps).  Blocking.  Owner: the LogLoader.
class GapSearch {
 public:
  GapSearch(LogState& log, const LogOpenParams& params) : log_(log), params_(params) {}

  // Notes the traces of missing segments in the sorted names of the directory, before the loader removes any file.
  void note_files(const std::vector<std::string>& names);

  // Adds an empty segment where the log should begin, if its first ones are missing, so that the log start offset does
  // not rise.  `first_epoch_start` is of the file of leader epochs.  Returns whether it did.
  Result<bool> keep_lost_start(std::optional<Offset> first_epoch_start);

  // Fills LogState::gaps.
  Result<void> find_gaps();

 private:
  Result<void> add_gap_after(Segment& segment, Offset next_base_offset);

  LogState& log_;
  const LogOpenParams& params_;
  std::set<Offset> missing_;  // Offsets that lie in a missing segment.
  std::set<Offset> deleted_;  // The base offsets of the segments whose deletion a crash has interrupted.
  std::set<Offset> markers_;  // Of the files with kGapSuffix.
  std::optional<bool> may_be_compacted_;
};

}  // namespace muir::storage
