#pragma once

#include "storage/log/state/log_state.h"

namespace muir::storage {

// Derives the indexes and producer snapshots of a replicated log from its batches again.  Damaged bytes become a gap
// (LogGaps), and the intact batches after them a new segment. Owner: the LogLoader, or one change of the log that has
// both turns and makes readers wait.
class LogRebuild {
 public:
  // `end_offset` is where the log ends, or should.
  LogRebuild(LogState& log, Offset end_offset) : log_(log), end_offset_(end_offset) {}

  // Rebuilds the segment of `offset`, and those around it up to the next producer snapshots.  Returns the offset after
  // them.  Fails as the disk.
  Task<Result<Offset>> around(Offset offset);
  // Returns the producers at that offset.
  ProducerState& producers() { return producers_; }
  // Returns whether the producers at the start of the segment with this index are stored, or there are none.
  Task<Result<bool>> has_snapshot_before(std::size_t index) const;
  // Cuts a segment at its damage, which begins at the offset `begin`.  Its indexes and those of the new one are missing
  // afterwards.
  Task<Result<void>> split_at_damage(std::size_t index, Offset begin);
  // Notes a gap, durably unless the disk is full.
  Task<Result<void>> add_gap(LogGap gap);

 private:
  Task<Result<void>> load_producers(ProducerState& producers, std::size_t index) const;
  Task<Result<void>> rebuild(std::size_t index);
  Task<Result<void>> copy_to_new_segment(Segment& source, std::uint32_t position, Offset base_offset);
  Offset end_offset_of(std::size_t index) const;

  LogState& log_;
  const Offset end_offset_;
  ProducerState producers_;
};

// Runs a ProducerReplay to the end of the log.  In a replicated log the damage that it meets becomes a gap first.
Task<Result<void>> replay_producers(LogState& log, ProducerState& producers);

}  // namespace muir::storage
