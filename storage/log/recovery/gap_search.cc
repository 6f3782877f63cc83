#include "storage/log/recovery/gap_search.h"

#include <algorithm>
#include <utility>

#include "storage/log/recovery/log_rebuild.h"

namespace muir::storage {
namespace {

bool has_offset_in(const std::set<Offset>& offsets, Offset begin, Offset end) {
  const auto found = offsets.lower_bound(begin);
  return found != offsets.end() && *found < end;
}

// An old version of a file can have batches that a later leader has replaced.  Returns whether it has removed some.
Result<bool> cut_abandoned_batches(Segment& segment, Offset end, const LeaderEpochs& epochs) {
  const auto last = segment.locate(end + -1).run_inline();
  if (!last || !*last || (*last)->header.leader_epoch == kNoEpoch) return false;
  const Epoch epoch = (*last)->header.leader_epoch;
  if (epochs.epoch_for_offset(end + -1) <= epoch) return false;
  const Offset fork = std::max(epochs.end_offset_for(epoch, end).end_offset, segment.base_offset());
  const auto first = segment.locate(fork).run_inline();
  if (!first || !*first || (*first)->header.leader_epoch != epoch) return false;
  const auto cut = segment.end_rebuild((*first)->position).run_inline();
  if (!cut) return cut.error();
  return true;
}

}  // namespace

void GapSearch::note_files(const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    const auto offset = offset_of_file(name);
    if (!offset) continue;
    if (name.ends_with(kGapSuffix)) markers_.insert(*offset);
    if (name.ends_with(kDeletedSuffix) && !params_.clean_shutdown) deleted_.insert(*offset);
    if (name.ends_with(kIndexSuffix) && !std::ranges::binary_search(names, offset_file_name(*offset, kLogSuffix)))
      missing_.insert(*offset);
  }
  // An index beside its deleted predecessor is of the segment that compaction has put in its place.
  for (const Offset offset : deleted_)
    if (!std::ranges::binary_search(names, offset_file_name(offset, kIndexSuffix) + std::string(kDeletedSuffix)))
      missing_.erase(offset);
}

void GapSearch::note_inventory(const std::vector<std::string>& names) {
  for (const auto& [offset, entry] : log_.inventory.entries())
    if (offset.value >= 0 && entry.size_bytes > 0 &&
        !std::ranges::binary_search(names, offset_file_name(offset, kLogSuffix)))
      missing_.insert(offset);
}

std::optional<Offset> GapSearch::missing_after(Offset base_offset) const {
  const auto found = missing_.upper_bound(base_offset);
  return found == missing_.end() ? std::nullopt : std::optional(*found);
}

// Retention raises the start of the first epoch at once, and the checkpoint later.
Result<bool> GapSearch::keep_lost_start(std::optional<Offset> first_epoch_start) {
  const Offset found_start = log_.segments.first()->base_offset();
  // A file of epochs that was rebuilt beside a gap lacks the epochs in it.
  if (markers_.contains(found_start) && !log_.config.is_tiered) first_epoch_start.reset();
  // A log that was tiered has left its first segments to the store, which the mark allows.
  const bool needs_trace = log_.config.is_tiered || (log_.mark.exists() && found_start <= log_.mark.skips_end());
  // Apache Kafka's checkpoint has no line for a log that starts at its first segment.
  Offset start = needs_trace ? found_start : first_epoch_start.value_or(log_.mark.exists() ? Offset{0} : found_start);
  if (!missing_.empty()) start = std::min(start, *missing_.begin());
  // Retention stores the first epoch before it removes a segment, and a crash can leave the indexes of that.
  start = std::max({start, params_.log_start_offset, first_epoch_start.value_or(start)});
  if (found_start <= start) return false;
  if (has_offset_in(deleted_, start, found_start) && !has_offset_in(missing_, start, found_start)) return false;
  LogConfig config = log_.config;
  config.preallocate = false;
  auto segment = Segment::create({log_.disk, log_.directory, start}, config, log_.clock.wall_ms()).run_inline();
  if (!segment) return segment.error();
  log_.segments.add(std::move(*segment));
  missing_.insert(start);
  const auto named = log_.disk.sync_directory(log_.directory).get();
  if (!named) return named.error();
  return true;
}

Result<void> GapSearch::find_gaps(Offset kept_end) {
  if (const auto checked = check_first_snapshot(); !checked) return checked;
  for (std::size_t i = 0; i + 1 < log_.segments.size(); ++i) {
    const auto added = add_gap_after(*log_.segments[i], log_.segments[i + 1]->base_offset());
    if (!added) return added;
  }
  if (const auto rebuilt = rebuild_segments(kept_end); !rebuilt) return rebuilt;
  for (const LogGap& gap : log_.gaps) markers_.erase(gap.end);
  for (const Offset end : markers_) {
    const auto removed = log_.disk.remove(log_.path(offset_file_name(end, kGapSuffix))).get();
    if (!removed) return removed;
  }
  return ok();
}

// A damaged file is removed, so that it does not count as the state of the producers.
Result<void> GapSearch::check_first_snapshot() {
  const Offset start = log_.local_start_offset();
  if (!log_.config.is_tiered || start <= log_.log_start_offset) return ok();
  LogRebuild rebuild(log_, params_.recovery_point);
  const auto has_snapshot = rebuild.has_snapshot_before(0).run_inline();
  if (!has_snapshot) return has_snapshot.error();
  if (*has_snapshot && !markers_.contains(start)) return ok();
  const auto removed = log_.snapshots.remove(start).run_inline();
  return removed ? rebuild.add_gap({start, start}).run_inline() : removed;
}

// Where compaction may have left a gap, only a trace of the missing segment proves a loss.  A start does not read the
// ends of all segments of a compacted log.
Result<void> GapSearch::add_gap_after(Segment& segment, Offset next_base_offset) {
  if (next_base_offset <= params_.log_start_offset) return ok();
  const bool is_marked = has_offset_in(markers_, segment.base_offset() + 1, next_base_offset + 1);
  const bool needs_trace = !is_marked && next_base_offset <= log_.mark.skips_end();
  if (needs_trace && log_.config.cleanup_compact && !has_offset_in(missing_, segment.base_offset(), next_base_offset))
    return ok();
  auto end = segment.read_next_offset().run_inline();
  segment.release_files();
  if (!end && !is_damage(end.error())) return end.error();
  if (end && *end != next_base_offset && next_base_offset <= checked_epochs_end && segment.base_offset() < *end) {
    const auto is_cut = cut_abandoned_batches(segment, std::min(*end, next_base_offset), epochs_);
    if (!is_cut) return is_cut.error();
    if (*is_cut) end = Errc::corrupt_segment;
  }
  if (!end || next_base_offset < *end) {
    to_rebuild_.insert(segment.base_offset());
    // The rebuild finds where the gap begins.
    return LogRebuild(log_, params_.recovery_point).add_gap({next_base_offset, next_base_offset}).run_inline();
  }
  if (*end == next_base_offset && !is_marked) return ok();
  if (needs_trace && !has_offset_in(missing_, *end, next_base_offset)) return ok();
  // A crash may have interrupted the repair that has added this segment, before it had its indexes.
  if (is_marked) to_rebuild_.insert(segment.base_offset());
  return LogRebuild(log_, params_.recovery_point).add_gap({*end, next_base_offset}).run_inline();
}

// A gap can also come from a wrong base offset of the batch before it.
Result<void> GapSearch::rebuild_segments(Offset kept_end) {
  LogRebuild rebuild(log_, kept_end);
  for (const LogGap& gap : log_.gaps) {
    if (gap.end <= std::max(log_.mark.skips_end(), log_.segments.first()->base_offset())) continue;
    Segment& before = *log_.segments[log_.segments.floor(gap.end + -1)];
    const auto is_contiguous = before.is_contiguous().run_inline();
    if (!is_contiguous) return is_contiguous.error();
    if (!*is_contiguous) to_rebuild_.insert(before.base_offset());
  }
  if (first_recovered_ && log_.segments.floor(*first_recovered_) != SegmentList::kNone) {
    const auto has_snapshot = rebuild.has_snapshot_before(log_.segments.floor(*first_recovered_)).run_inline();
    if (!has_snapshot) return has_snapshot.error();
    if (!*has_snapshot) to_rebuild_.insert(*first_recovered_);
  }
  Result<Offset> end = kNoOffset;
  for (const Offset offset : to_rebuild_)
    if (end && *end <= offset) end = rebuild.around(offset).run_inline();
  return end ? ok() : end.error();
}

}  // namespace muir::storage
