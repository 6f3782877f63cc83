#pragma once

#include <functional>

#include "storage/log/files/leader_epochs.h"
#include "storage/log/files/log_mark.h"
#include "storage/log/producers/producer_state.h"
#include "storage/log/state/resume_points.h"

namespace muir::storage {

// Tells recover_segment() what it may change, and what follows the segment.
struct RecoveryRules {
  bool may_cut = false;
  Offset skips_end = kSkipsAnywhere;       // A batch that begins above it, and after a gap, has a damaged base offset.
  std::optional<Offset> next_base_offset;  // Both describe the start of the next segment, if they are known.
  std::optional<Epoch> next_epoch;
  std::optional<Offset> lost_base_offset;  // The base offset of the next segment, if its log file is missing.
  Offset synced_end{0};     // Damage below it is no torn write, so the intact batches after it stay (synced_damage.h).
  bool fills_gaps = false;  // Such damage fails the recovery instead, so that the caller can make a gap of it.
  bool trusts_epochs = true;                // Otherwise the epoch of a batch is corrected only if other batches agree.
  bool has_no_old_epochs = false;           // Each removal from the end of the file of epochs has been synced.
  const ResumePoint* resumes_at = nullptr;  // The indexes and the producers are those of this point.
  // Is called before the file is cut at a position, with the offset after the batches that stay.  May be empty.
  std::function<Result<void>(std::uint32_t, Offset)> before_cut;
};

// Walks every batch of a segment that may be torn: checks structure and CRC, cuts the file where the first is wrong,
// rebuilds the indexes, and notes leader epochs that `epochs` does not know yet.  `producers` is the state of the
// batches before the segment, and afterwards that of those in it too: it tells where an aborted transaction began.
// Corrects damaged leader epochs if it may cut.  Returns how many bytes were cut.  Sets `*has_damage` if damaged
// batches stay. Fails with corrupt_segment when something would have to be cut and may not be; otherwise with what the
// disk said.
Task<Result<std::uint32_t>> recover_segment(Segment& segment, LeaderEpochs& epochs, ProducerState& producers,
                                            RecoveryRules rules, bool* has_damage = nullptr);

// Notes the epochs of all batches that can be walked, and returns whether that are all.  `last_batch` is the base
// offset of the batch that was noted last.
Task<Result<bool>> note_epochs(Segment& segment, LeaderEpochs& epochs, Offset& last_batch);

// Returns whether the batches of a segment really go beyond `end`, and do not only have a damaged base offset.
// Blocking: the disk must respond inline.
Result<bool> has_grown_beyond(Segment& segment, Offset end);

}  // namespace muir::storage
