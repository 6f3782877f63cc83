#include "storage/log/recovery/epoch_check.h"

#include <algorithm>
#include <span>

#include "storage/log/batches/unprotected_fields.h"
#include "storage/log/recovery/segment_recovery.h"

namespace muir::storage {
namespace {

struct EpochComparison {
  // Returns nothing if the batch is missing or has no epoch.
  Result<std::optional<BatchHeader>> batch_at(Offset offset) const {
    const std::size_t index = segments.floor(offset);
    if (index == SegmentList::kNone) return std::optional<BatchHeader>();
    const auto batch = segments[index]->locate(offset).run_inline();
    segments[index]->release_files();
    if (!batch && !is_damage(batch.error())) return batch.error();
    if (!batch || !*batch || (*batch)->header.leader_epoch == kNoEpoch) return std::optional<BatchHeader>();
    return std::optional((*batch)->header);
  }

  Result<bool> is_contradicted_at(Offset offset) const {
    const auto batch = batch_at(offset);
    if (!batch) return batch.error();
    if (!*batch) return false;
    const Epoch epoch = (*batch)->leader_epoch;
    if (epochs.epoch_for_offset((*batch)->last_offset()).value_or(epoch) == epoch) return false;
    auto previous = batch_at((*batch)->base_offset + -1);
    const auto next = batch_at((*batch)->last_offset() + 1);
    if (!previous || !next) return previous ? next.error() : previous.error();
    if (*previous && (*previous)->base_offset == (*batch)->base_offset) previous->reset();
    if (*previous && *next) return (*previous)->leader_epoch <= epoch && epoch <= (*next)->leader_epoch;
    // Compaction or the start of the log may have removed a neighbour.
    const Epoch lowest = *previous ? (*previous)->leader_epoch : Epoch{0};
    const Epoch highest = *next ? (*next)->leader_epoch : *epochs.latest_epoch();
    if (are_in_doubt && lowest <= epoch && epoch <= highest) return true;
    // The last batch may begin an epoch that an old file lacks.  Most flipped bits would raise it further.
    constexpr std::int64_t kEpochStepMax = 63;
    const std::int64_t step = *previous ? std::int64_t{epoch.value} - (*previous)->leader_epoch.value : -1;
    return step == 0 || (0 < step && step <= kEpochStepMax && epochs.latest_epoch() < epoch) ||
           (*next && (*next)->leader_epoch == epoch);
  }

  const LeaderEpochs& epochs;
  const SegmentList& segments;
  bool are_in_doubt = false;
};

// Returns false for a segment that begins with old messages, or whose first records were compacted before its copy.
Result<bool> has_epochs_before(Segment& segment, Offset end) {
  const auto file = segment.file().get();
  if (!file) return file.error();
  const auto first = read_header_at(*file, 0, segment.size_bytes()).run_inline();
  if (!first) return first.error();
  return *first && (*first)->base_offset < end && (*first)->leader_epoch != kNoEpoch;
}

}  // namespace

// The start of the first epoch rises with the log start.
Result<bool> batches_contradict(const LeaderEpochs& epochs, const SegmentList& segments, Offset from,
                                bool are_in_doubt) {
  const std::span entries(epochs.entries());
  if (entries.empty() || segments.empty()) return false;
  std::vector<Offset> offsets;
  // The batches before the start of an epoch may be lost or compacted.  Then only earlier ones show a missing epoch.
  for (const auto& segment : segments) {
    if (segment != segments.active() && !are_in_doubt) continue;
    const auto end = segment->read_next_offset().run_inline();
    if (segment != segments.active()) segment->release_files();
    if (!end && !is_damage(end.error())) return end.error();
    if (end) offsets.push_back(*end + -1);
  }
  for (const EpochEntry& entry : entries) {
    if (entry.start_offset < from) continue;
    offsets.push_back(entry.start_offset + -1);
    offsets.push_back(entry.start_offset);
  }
  for (const Offset offset : offsets) {
    const auto is_contradicted = EpochComparison{epochs, segments, are_in_doubt}.is_contradicted_at(offset);
    if (!is_contradicted || *is_contradicted) return is_contradicted;
  }
  return false;
}

Result<void> prepend_epochs_of(const SegmentList& segments, LeaderEpochs& epochs) {
  const Offset end = epochs.earliest()->start_offset;
  LeaderEpochs all;
  Offset last_batch;
  for (const auto& segment : segments) {
    if (segment->base_offset() >= end) break;
    const auto has_epochs = has_epochs_before(*segment, end);
    if (!has_epochs) return has_epochs.error();
    if (!*has_epochs) continue;
    const auto noted = note_epochs(*segment, all, last_batch).run_inline();
    if (!noted) return noted.error();
  }
  all.truncate_from_end(end);
  for (const auto& [epoch, start_offset] : epochs.entries()) all.assign(epoch, start_offset);
  epochs = std::move(all);
  return ok();
}

}  // namespace muir::storage
