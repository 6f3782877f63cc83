#include "storage/log/gap_search.h"

#include <algorithm>
#include <utility>

#include "storage/log/unsynced_gap.h"

namespace muir::storage {
namespace {

bool has_offset_in(const std::set<Offset>& offsets, Offset begin, Offset end) {
  const auto found = offsets.lower_bound(begin);
  return found != offsets.end() && *found < end;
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
  for (const Offset end : markers_) missing_.insert(end + -1);
}

// Retention raises the start of the first epoch at once, and the checkpoint later.
Result<bool> GapSearch::keep_lost_start(std::optional<Offset> first_epoch_start) {
  if (log_.config.is_tiered || (!first_epoch_start && missing_.empty())) return false;
  const Offset start = std::max(params_.log_start_offset, first_epoch_start ? *first_epoch_start : *missing_.begin());
  const Offset found_start = log_.segments.first()->base_offset();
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

Result<void> GapSearch::find_gaps() {
  if (log_.config.cleanup_compact) may_be_compacted_ = true;
  for (std::size_t i = 0; i + 1 < log_.segments.size(); ++i) {
    const auto added = add_gap_after(*log_.segments[i], log_.segments[i + 1]->base_offset());
    if (!added) return added;
  }
  for (const LogGap& gap : log_.gaps) {
    if (markers_.erase(gap.end) > 0 || may_be_compacted_ == false) continue;
    const auto marked = log_.disk.open(log_.path(offset_file_name(gap.end, kGapSuffix)), OpenMode::create).get();
    if (!marked && !is_out_of_space(marked.error())) return marked.error();
  }
  for (const Offset end : markers_) {
    const auto removed = log_.disk.remove(log_.path(offset_file_name(end, kGapSuffix))).get();
    if (!removed) return removed;
  }
  return ok();
}

// Compaction leaves gaps too, so a compacted log needs a trace of the missing segment.
Result<void> GapSearch::add_gap_after(Segment& segment, Offset next_base_offset) {
  if (next_base_offset <= params_.log_start_offset) return ok();
  if (may_be_compacted_ == true && !has_offset_in(missing_, segment.base_offset(), next_base_offset)) return ok();
  const auto end = segment.read_next_offset().run_inline();
  segment.release_files();
  if (!end && !is_damage(end.error())) return end.error();
  if (!end || next_base_offset <= *end) return ok();  // Readers find damage.
  if (!may_be_compacted_) may_be_compacted_ = may_have_been_cleaned(log_.disk, log_.directory);
  if (!*may_be_compacted_ || has_offset_in(missing_, *end, next_base_offset))
    log_.gaps.push_back({*end, next_base_offset});
  return ok();
}

}  // namespace muir::storage
