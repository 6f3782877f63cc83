#include "storage/log/state/log_state.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "storage/log/files/errc.h"
#include "storage/log/segment/log_encryption.h"

namespace muir::storage {

LogState::LogState(Disk& log_disk, const Clock& log_clock, std::string log_directory, const LogConfig& log_config)
    : disk(log_disk),
      clock(log_clock),
      directory(std::move(log_directory)),
      name(parse_partition_directory(directory.substr(directory.find_last_of('/') + 1)).value_or(PartitionDirectory{})),
      config(log_config),
      names(disk, directory),
      epochs(disk, names),
      snapshots(disk, directory),
      trash(disk),
      mark(disk, directory),
      flushed(clock.wall_ms()) {
  snapshots.is_suspended = [this] { return has_gap_in_producers(); };
}

LogState::~LogState() = default;

Result<void> LogState::usable() const {
  if (closed) return Errc::closed;
  if (offline) return Errc::log_offline;
  return ok();
}

// Being out of descriptors says nothing about the disk; what needed one is done again later.
Error LogState::failed(Error error) {
  if (error.category() != boost::system::system_category()) return error;
  if (is_out_of_space(error)) {
    needs_space = true;
    return Errc::disk_full;
  }
  if (error.value() == EMFILE || error.value() == ENFILE) return error;
  offline = true;
  return Errc::log_offline;
}

Offset LogState::last_stable_offset() const {
  const auto unstable = producers.first_unstable_offset();
  return unstable ? std::clamp(*unstable, log_start_offset, high_watermark) : high_watermark;
}

Task<Result<void>> LogState::write_epochs() {
  const auto written = co_await epochs.write_if_there_is_room();
  if (!written) co_return failed(written.error());
  co_return ok();
}

bool LogState::hides_missing_segments() const {
  return fills_gaps &&
         (config.cleanup_compact || config.is_tiered || segments.first()->base_offset() < mark.skips_end());
}

Task<Result<void>> LogState::allow_skips_before(Offset end) {
  if (!mark.exists() && !needs_mark()) co_return ok();
  // Only the mark would reveal that a power cut has taken the end of such a segment.
  const Offset begin = std::max(mark.skips_end(), flushed.recovery_point());
  for (std::size_t i = 1; i < segments.size() && segments[i]->base_offset() <= end; ++i) {
    if (segments[i]->base_offset() <= begin) continue;
    const auto closed_segment = segments[i - 1];
    const auto synced = co_await closed_segment->sync(true);
    if (!synced) co_return synced;
  }
  co_return co_await mark.allow_skips_before(end);
}

Task<Result<void>> LogState::write_inventory(Offset begin, Offset end) {
  const bool needs_sizes = hides_missing_segments();
  SegmentInventory::Entries entries;
  for (const auto& segment : segments) {
    const bool is_active = segment == segments.active();
    if ((is_active && !closed) || (begin <= segment->base_offset() && segment->base_offset() < end)) continue;
    SegmentInventory::Entry entry{.abort_checksum = segment->transaction_index().checksum()};
    if (needs_sizes && !is_active) entry.size_bytes = segment->size_bytes();
    if (entry != SegmentInventory::Entry()) entries[segment->base_offset()] = entry;
  }
  // A size that is too large shows a gap also if its marker is lost.
  for (const LogGap& gap : gaps)
    if (const auto next = entries.lower_bound(gap.end); needs_sizes && next != entries.begin())
      ++std::prev(next)->second.size_bytes;
  if (fills_gaps && log_start_offset < segments.active()->base_offset())
    entries[kEpochsInInventory] = checksum_of_epochs(epochs.epochs(), segments.active()->base_offset());
  return inventory.write(disk, directory, std::move(entries));
}

bool LogState::has_gap_in_producers() const {
  return !gaps.empty() && snapshots.offsets().lower_bound(gaps.back().end) == snapshots.offsets().end();
}

bool LogState::lacks_first_producers() const {
  return !gaps.empty() && gaps.front().begin == gaps.front().end && gaps.front().end <= local_start_offset() &&
         log_start_offset < gaps.front().end;
}

Task<Result<void>> LogState::sync_names() {
  const auto synced = co_await epochs.sync();
  if (!synced) co_return synced;
  const auto named = co_await names.sync();
  co_return named;
}

Offset LogState::end_offset_of(std::size_t index) const {
  return index + 1 == segments.size() ? log_end_offset : segments[index + 1]->base_offset();
}

std::optional<LogGap> LogState::gap_after(Offset offset) const {
  const auto found = std::ranges::upper_bound(gaps, std::max(offset, log_start_offset), {}, &LogGap::end);
  return found == gaps.end() ? std::nullopt : std::optional(*found);
}

Task<Result<void>> LogState::discard(std::shared_ptr<Segment> segment) {
  auto paths = co_await segment->rename_with_suffix(kDeletedSuffix);
  if (paths) {
    trash.add(std::move(*paths), clock.wall_ms() + config.file_delete_delay_ms);
  } else {
    // No room for a longer name.  What deletion is for comes first; slices pin their file all the same.
    if (!is_out_of_space(paths.error())) co_return paths.error();
    const auto gone = co_await segment->remove_files();
    if (!gone) co_return gone;
    for (const std::string_view suffix : {kLogSuffix, kIndexSuffix, kTimeIndexSuffix}) {  // Some may have been renamed.
      const std::string renamed = path(offset_file_name(segment->base_offset(), suffix)) + std::string(kDeletedSuffix);
      const auto freed = co_await disk.remove(renamed);
      if (!freed) co_return freed;
    }
  }
  co_return co_await remove_companions(segment->base_offset());
}

Task<Result<void>> LogState::remove_companions(Offset base_offset) {
  const std::string damaged = path(offset_file_name(base_offset, kDamagedSuffix));
  auto removed = co_await snapshots.remove(base_offset);
  if (removed) removed = co_await disk.remove(damaged);
  co_return removed;
}

}  // namespace muir::storage
