#include "storage/log/log_retention.h"

#include <algorithm>

#include "storage/log/files/errc.h"
#include "storage/log/recovery/kept_pieces.h"
#include "storage/log/segment/deletable_segments.h"

namespace muir::storage {

void LogRetention::raise_log_start_offset(Offset offset) {
  if (offset <= state_.log_start_offset) return;
  state_.log_start_offset = offset;
  state_.high_watermark = std::max(state_.high_watermark, offset);
  state_.producers.log_start_moved(offset);
  state_.snapshots.log_start_moved(offset);
}

Task<Result<std::int64_t>> LogRetention::increment_log_start_offset(Offset offset) {
  const auto turn = co_await state_.changes.turn();
  const auto may = state_.usable();
  if (!may) co_return may.error();
  if (offset > state_.high_watermark) co_return Errc::offset_out_of_range;
  const std::int64_t moved = offset - state_.log_start_offset;
  if (moved <= 0) co_return std::int64_t{0};
  SegmentKeeper keeper(state_);
  co_await keeper.note_start();
  raise_log_start_offset(offset);
  state_.epochs.truncate_from_start(offset);
  const auto written = co_await state_.write_epochs();
  if (!written) co_return written.error();
  co_return moved;
}

// During a truncation the first segment may lie above the end.
void LogRetention::drop_remote_part() {
  state_.uploaded_end = Offset{0};
  state_.seen_end.reset();
  raise_log_start_offset(std::min(state_.local_start_offset(), state_.log_end_offset));
  state_.epochs.truncate_from_start(state_.log_start_offset);
}

Task<Result<void>> LogRetention::roll_early(std::uint64_t segment_bytes_min) {
  constexpr std::uint64_t kSegmentsMin = 16;
  constexpr std::uint64_t kSnapshotEntryBytes = 46;  // Each roll writes a snapshot of the producers.
  constexpr std::size_t kRemovedProducersMin = 1024;
  const Segment& active = *state_.segments.active();
  const std::size_t producers = state_.producers.producers().size();
  const std::uint64_t kept_bytes = state_.segments.size_bytes() - surplus_bytes();
  const bool is_large = active.size_bytes() >= std::max({segment_bytes_min, kept_bytes / kSegmentsMin,
                                                         producers * kSnapshotEntryBytes * kSegmentsMin});
  const bool has_removed_most = state_.producers_removed_since_roll >= std::max(producers, kRemovedProducersMin);
  const bool is_deleted = state_.log_start_offset == state_.log_end_offset;
  if (active.size_bytes() == 0 || !(is_large || is_deleted || has_removed_most)) co_return ok();
  const auto rolled = co_await appender_.roll();
  if (!rolled && rolled.error() != Errc::disk_full) co_return rolled.error();
  co_return ok();
}

// Damage is left to the readers, which report it.  The bytes count meanwhile.
Task<void> LogRetention::locate_log_start() {
  const auto turn = co_await state_.changes.turn();
  const Offset start = state_.log_start_offset;
  const std::size_t index = state_.segments.floor(start);
  if (!state_.usable() || index == SegmentList::kNone) co_return;
  const auto segment = state_.segments[index];
  if (segment->base_offset() == start || (start_.offset == start && start_.segment.lock() == segment)) co_return;
  const auto found = co_await segment->locate(start);
  if (found) start_ = {segment, start, *found ? (*found)->position : segment->size_bytes()};
}

std::uint64_t LogRetention::bytes_below_log_start() const {
  const SegmentList& segments = state_.segments;
  std::uint64_t bytes = 0;
  std::size_t index = 0;
  for (; index < segments.size() && state_.end_offset_of(index) <= state_.log_start_offset; ++index)
    bytes += segments[index]->size_bytes();
  if (index < segments.size() && start_.offset <= state_.log_start_offset && start_.segment.lock() == segments[index])
    bytes += std::min(start_.position, segments[index]->size_bytes());
  return bytes;
}

std::uint64_t LogRetention::surplus_bytes() const {
  const LogConfig& config = state_.config;
  if (!config.cleanup_delete || config.uploads_segments || config.retention_bytes < 0) return bytes_below_log_start();
  const std::uint64_t size = state_.segments.size_bytes();
  return std::max(bytes_below_log_start(), size - std::min(size, static_cast<std::uint64_t>(config.retention_bytes)));
}

std::uint64_t LogRetention::bytes_past_local_retention() const {
  const DeletableSegments past = deletable(RetentionKind::local, state_.high_watermark);
  const std::size_t count = std::max(past.by_size(), past.by_time(state_.clock.wall_ms()));
  std::uint64_t bytes = 0;
  for (std::size_t i = 0; i < std::min(count, state_.segments.size() - 1); ++i)
    bytes += state_.segments[i]->size_bytes();
  return bytes;
}

DeletableSegments LogRetention::deletable(RetentionKind kind, Offset end) const {
  return {state_.segments,
          state_.config,
          {state_.log_start_offset, std::min(end, state_.high_watermark), state_.log_end_offset},
          kind};
}

// The leader expires the remote part of a log first.  After that, records past retention do not wait for the store.
Task<Result<std::size_t>> LogRetention::delete_old_segments(bool may_raise_start) {
  const auto turn = co_await state_.changes.turn();
  const auto may = state_.usable();
  if (!may) co_return may.error();
  const Offset end = may_raise_start ? state_.high_watermark : state_.log_start_offset;
  const auto passed =
      co_await delete_oldest(deletable(RetentionKind::total, end).below_log_start(), RetentionKind::total);
  if (!passed) co_return state_.failed(passed.error());
  Result<std::size_t> expired = std::size_t{0}, uploaded = std::size_t{0};
  const bool has_remote_part = state_.config.uploads_segments && state_.log_start_offset < state_.local_start_offset();
  if (state_.config.cleanup_delete && !has_remote_part) expired = co_await apply_limits(RetentionKind::total, end);
  if (!expired) co_return expired;
  if (state_.config.uploads_segments) uploaded = co_await apply_limits(RetentionKind::local, state_.high_watermark);
  if (!uploaded) co_return uploaded;
  co_return *passed + *expired + *uploaded;
}

Task<Result<std::size_t>> LogRetention::apply_limits(RetentionKind kind, Offset end) {
  const auto excess = co_await delete_oldest(deletable(kind, end).by_size(), kind);
  if (!excess) co_return state_.failed(excess.error());
  const std::size_t old = deletable(kind, end).by_time(state_.clock.expiry_ms());
  if (old == 0) co_return excess;
  const auto checked = co_await reader_.check_max_timestamps(old);  // A damaged index makes no record old.
  if (!checked) co_return checked.error();
  const std::size_t count = std::min(old, deletable(kind, end).by_time(state_.clock.expiry_ms()));
  const auto expired = co_await delete_oldest(count, kind);
  if (!expired) co_return state_.failed(expired.error());
  co_return *excess + *expired;
}

Task<Result<std::size_t>> LogRetention::delete_oldest(std::size_t count, RetentionKind kind) {
  if (count == 0) co_return count;
  if (kind == RetentionKind::local) co_return co_await delete_uploaded(count);
  if (count == state_.segments.size()) {
    const auto rolled = co_await appender_.roll_to(state_.log_end_offset);
    if (!rolled && rolled.error() != Errc::disk_full) co_return rolled.error();
    if (!rolled) --count;  // What goes may make room for the rest, next time.
  }
  SegmentKeeper keeper(state_);
  co_await keeper.note_start();
  raise_log_start_offset(state_.segments[count]->base_offset());
  // After a crash, an earlier first epoch would prove that the first segments are lost.
  state_.epochs.truncate_from_start(state_.log_start_offset);
  const auto written = co_await state_.write_epochs();
  if (!written) co_return written.error();
  co_return co_await remove_first(count);
}

// The active segment is closed instead, so that it can be uploaded.  While older ones wait for the store it stays open:
// an outage must not create many small segments.
Task<Result<std::size_t>> LogRetention::delete_uploaded(std::size_t count) {
  Offset stored_end = state_.uploaded_end;
  // After a crash, the next segment and its producer snapshot must be there.
  if (state_.flushed.has_unsynced_segments()) stored_end = std::min(stored_end, state_.flushed.recovery_point());
  const std::size_t closed = state_.segments.size() - 1;
  std::size_t uploaded = 0;
  while (uploaded < std::min(count, closed) && state_.end_offset_of(uploaded) <= stored_end) ++uploaded;
  state_.freeable_end = state_.segments[uploaded]->base_offset();
  while (uploaded > 0 && state_.seen_end && *state_.seen_end < state_.end_offset_of(uploaded - 1)) --uploaded;
  const auto removed = co_await remove_first(uploaded);
  if (!removed || uploaded < closed || count <= closed) co_return removed;
  const auto rolled = co_await appender_.roll_to(state_.log_end_offset);
  if (!rolled && rolled.error() != Errc::disk_full) co_return rolled.error();
  co_return removed;
}

Task<Result<std::size_t>> LogRetention::remove_first(std::size_t count) {
  if (count > 0 && state_.lists_all_segments()) {
    const auto flush = co_await state_.flushes.turn();
    // Only its snapshot has the producers before the first segment of a tiered log.
    if (state_.config.is_tiered && state_.snapshots.has_unsynced()) {
      auto synced = co_await state_.snapshots.sync();
      if (synced) synced = co_await state_.disk.sync_directory(state_.directory);
      if (!synced) co_return synced.error();
    }
    const Offset end = state_.segments[count]->base_offset();
    Result<void> unlisted = ok();
    if (state_.log_start_offset < end) unlisted = co_await state_.allow_skips_before(end);
    if (unlisted) unlisted = co_await state_.write_inventory(Offset{0}, end);
    if (!unlisted) co_return unlisted.error();
  }
  SegmentKeeper keeper(state_);
  const std::size_t first_kept = co_await keeper.prepare(count);
  for (std::size_t i = 0; i < count; ++i) {
    const auto dropped = state_.segments.remove(0);
    if (!state_.config.is_tiered) raise_log_start_offset(state_.local_start_offset());  // Tiering may just have ended.
    Result<void> discarded = Errc::closed;
    if (i >= first_kept) discarded = co_await dropped->move_to(keeper.path());
    if (discarded) {
      discarded = co_await state_.remove_companions(dropped->base_offset());
    } else {
      discarded = co_await state_.discard(dropped);
      if (i >= first_kept) co_await keeper.give_up();
    }
    if (!discarded) co_return discarded.error();
  }
  if (first_kept < count) co_await keeper.note_size();
  state_.epochs.truncate_from_start(state_.log_start_offset);
  const auto written = co_await state_.write_epochs();
  if (!written) co_return written.error();
  co_return count;
}

Task<Result<void>> LogRetention::complete_kept_log(bool closes) {
  if (state_.config.kept_id.is_zero() && state_.config.former_kept_ids.empty()) co_return ok();
  const auto removed = co_await delete_old_segments(false);
  if (!removed) co_return removed.error();
  const auto turn = co_await state_.changes.turn();
  if (const auto may = state_.usable(); !may) co_return may.error();
  SegmentKeeper keeper(state_);
  co_return co_await keeper.complete(closes);
}

Task<Result<void>> LogRetention::fill_kept_log(std::string directory, Offset begin, Offset end) {
  const auto turn = co_await state_.changes.turn();
  const OffsetRange offsets{begin, end};
  co_return co_await add_fetched_segment(state_.disk, directory, offsets);
}

}  // namespace muir::storage
