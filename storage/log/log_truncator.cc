#include "storage/log/log_truncator.h"

#include <algorithm>
#include <array>
#include <limits>
#include <memory>

#include "storage/log/files/errc.h"
#include "storage/log/producers/producer_state.h"
#include "storage/log/recovery/kept_logs.h"
#include "storage/log/recovery/log_rebuild.h"

namespace muir::storage {
namespace {

constexpr std::array kNewSegmentSuffixes{kLogSuffix, kIndexSuffix, kTimeIndexSuffix};

// Named like a file that compaction left unfinished, so Muir and Apache Kafka remove it at the next start.  The name is
// the same for each attempt.
std::string spare_file_path(const LogState& log, std::string_view suffix) {
  const Offset above_all_swaps{std::numeric_limits<std::int64_t>::max()};
  return log.path(offset_file_name(above_all_swaps, suffix)) + std::string(kCleanedSuffix);
}

// Creates the files of an empty segment in advance, so that a full disk shows while the log is still whole.
Task<Result<void>> create_spare_files(LogState& log) {
  for (const std::string_view suffix : kNewSegmentSuffixes) {
    const std::string path = spare_file_path(log, suffix);
    const auto file = co_await log.disk.open(path, OpenMode::replace);
    if (!file) co_return file.error();
  }
  co_return ok();
}

Task<Result<std::shared_ptr<Segment>>> create_from_spare_files(LogState& log, Segment::Place place) {
  for (const std::string_view suffix : kNewSegmentSuffixes) {
    const std::string spare = spare_file_path(log, suffix);
    const std::string target = log.path(offset_file_name(place.base_offset, suffix));
    const auto renamed = co_await log.disk.rename(spare, target);
    if (!renamed) co_return renamed.error();
  }
  LogConfig config = log.config;
  config.preallocate = false;
  co_return co_await Segment::create(place, config, log.clock.wall_ms());
}

}  // namespace

Task<Result<std::int64_t>> LogTruncator::truncate_to(Offset offset) {
  const auto change = co_await state_.changes.turn();
  const auto flush = co_await state_.flushes.turn();
  const auto may = state_.usable();
  if (!may) co_return may.error();
  if (offset.value < 0) co_return Errc::offset_out_of_range;
  const auto truncated = co_await truncate_in_turn(offset);
  if (!truncated && !state_.is_truncating) co_return state_.failed(truncated.error());
  if (!truncated) {
    state_.offline = true;  // Also on a full disk: a half-truncated log must not be appended to.
    co_return Errc::log_offline;
  }
  end_truncation();
  co_return truncated;
}

Task<Result<std::int64_t>> LogTruncator::truncate_in_turn(Offset offset) {
  const auto gap = std::ranges::upper_bound(state_.gaps, offset, {}, &LogGap::end);
  if (gap != state_.gaps.end()) offset = std::min(offset, gap->begin);  // A log ends in no gap.
  const std::int64_t removed = state_.log_end_offset - offset;
  if (removed <= 0) {
    state_.epochs.truncate_from_end(state_.log_end_offset);
    const auto written = co_await state_.write_epochs();
    if (!written) co_return written.error();
    co_return std::int64_t{0};
  }
  if (state_.segments.first()->base_offset() > offset) {
    const Offset start = state_.config.is_tiered ? std::min(offset, state_.log_start_offset) : offset;
    const auto emptied = co_await truncate_fully_in_turn(start, start);
    if (!emptied) co_return emptied.error();
    co_return removed;
  }
  // Damage has to show while the log is still whole.  The caller can then remove the whole segment.
  if (const auto last = state_.segments[state_.segments.floor(offset)]; last->base_offset() < offset) {
    const auto located = co_await last->locate(offset);
    if (!located) co_return located.error();
    // The whole batch is removed, and the next one begins at `offset`.
    if (*located && (*located)->header.base_offset < offset) {
      const auto allowed = co_await state_.allow_skips_before(offset);
      if (!allowed) co_return allowed.error();
    }
  }
  begin_truncation(offset);
  while (state_.segments.active()->base_offset() > offset) {
    const auto dropped = state_.segments.remove(state_.segments.size() - 1);
    const auto discarded = co_await state_.discard(dropped);
    if (!discarded) co_return discarded.error();
  }
  // Readers and appends must not see an end that is gone, whatever fails from here on.
  state_.log_end_offset = offset;
  state_.flushed.truncated_to(offset);
  state_.log_start_offset = std::min(state_.log_start_offset, offset);
  state_.high_watermark = std::min(state_.high_watermark, offset);
  const auto named = co_await state_.disk.sync_directory(state_.directory);
  if (!named) co_return named.error();
  const auto cut = co_await state_.segments.active()->truncate_to(offset, state_.clock.wall_ms());
  if (!cut) co_return cut.error();
  const auto opened = co_await state_.segments.active()->open_for_append();
  if (!opened) co_return opened.error();
  state_.epochs.truncate_from_end(offset);
  const auto written = co_await state_.write_epochs();
  if (!written) co_return written.error();
  const auto rebuilt = co_await rebuild_producers();
  if (!rebuilt) co_return rebuilt.error();
  // A snapshot of what was cut must not come back beside what is appended next.
  const auto forgotten = co_await state_.sync_names();
  if (!forgotten) co_return forgotten.error();
  const auto listed = co_await state_.write_inventory();
  if (!listed) co_return listed.error();
  co_return removed;
}

void LogTruncator::begin_truncation(Offset offset) {
  state_.is_truncating = true;
  ++state_.truncations;
  state_.positions.clear();
  state_.uploaded_end = Offset{0};
  state_.seen_end.reset();
  std::erase_if(state_.gaps, [offset](const LogGap& gap) { return offset < gap.end; });
  lowest_truncation_ = std::min(lowest_truncation_.value_or(offset), offset);
}

void LogTruncator::end_truncation() {
  if (std::exchange(state_.is_truncating, false)) ++state_.truncations;
}

// Works on a copy: a half-replayed state would let the last stable offset pass an open transaction.
Task<Result<void>> LogTruncator::rebuild_producers() {
  ProducerState rebuilt = state_.producers;
  const auto done = co_await replay_producers(state_, rebuilt);
  if (!done) co_return done;
  state_.producers = std::move(rebuilt);
  state_.producers.high_watermark_moved(
      state_.high_watermark);  // Replaying takes every marker for one that is not replicated yet.
  co_return ok();
}

Task<Result<void>> LogTruncator::truncate_fully_and_start_at(Offset offset, std::optional<Offset> log_start_offset) {
  const auto change = co_await state_.changes.turn();
  const auto flush = co_await state_.flushes.turn();
  const auto may = state_.usable();
  if (!may) co_return may;
  if (offset.value < 0) co_return Errc::offset_out_of_range;
  const auto emptied = co_await truncate_fully_in_turn(offset, log_start_offset.value_or(offset));
  if (!state_.offline) end_truncation();
  if (!emptied) co_return state_.failed(emptied.error());
  co_return ok();
}

// The new segment appears last, because without its epochs and producers it would be taken for a whole log.
Task<Result<void>> LogTruncator::start_after(LogPrefix prefix) {
  const auto change = co_await state_.changes.turn();
  const auto flush = co_await state_.flushes.turn();
  const auto may = state_.usable();
  if (!may) co_return may;
  const Offset start = prefix.log_start_offset;
  if (!state_.config.is_tiered || start.value < 0 || prefix.end_offset <= start) co_return Errc::offset_out_of_range;
  if (!decode_producer_snapshot(prefix.producer_snapshot)) co_return Errc::corrupt_snapshot;
  auto done = co_await truncate_fully_in_turn(start, start);
  if (done) done = co_await store_prefix(prefix);
  if (done) {
    done = co_await move_empty_log_to(prefix.end_offset);
    state_.offline |= !done;
  }
  if (!state_.offline) end_truncation();
  if (!done) co_return state_.failed(done.error());
  co_return ok();
}

// Does all that needs space.  Opening the log removes epochs and snapshots beyond its end.
Task<Result<void>> LogTruncator::store_prefix(const LogPrefix& prefix) {
  state_.epochs.set_loaded(prefix.epochs, true);
  state_.epochs.truncate_from_end(prefix.end_offset);
  state_.epochs.truncate_from_start(prefix.log_start_offset);
  auto done = co_await create_spare_files(state_);
  if (done) done = co_await state_.allow_skips_before(prefix.end_offset);
  if (done) done = co_await state_.epochs.write();
  if (done) done = co_await state_.sync_names();
  if (done) done = co_await state_.snapshots.store(prefix.end_offset, prefix.producer_snapshot);
  if (!done) state_.epochs.clear();
  co_return done;
}

// The old segment goes first: beside the new one it would make the remote records look like a gap.
Task<Result<void>> LogTruncator::move_empty_log_to(Offset offset) {
  auto done = co_await state_.segments.first()->remove_files();
  if (done) done = co_await state_.disk.sync_directory(state_.directory);
  if (!done) co_return done;
  const Segment::Place place(state_.disk, state_.directory, offset);
  auto segment = co_await create_from_spare_files(state_, place);
  if (!segment) co_return segment.error();
  state_.segments = {};
  state_.segments.add(std::move(*segment));
  state_.log_end_offset = offset;
  state_.high_watermark = offset;
  state_.flushed.set_recovery_point(offset);
  if (!state_.config.is_tiered) state_.log_start_offset = offset;  // Tiering has ended meanwhile.
  done = co_await rebuild_producers();
  if (done) done = co_await state_.disk.sync_directory(state_.directory);
  if (done) done = co_await state_.write_inventory();
  co_return done;
}

Task<Result<void>> LogTruncator::truncate_fully_in_turn(Offset offset, Offset log_start_offset) {
  SegmentKeeper keeper(state_);
  co_await keeper.note_skip(log_start_offset);
  auto prepared = co_await create_spare_files(state_);
  if (prepared && state_.inventory.has_sizes()) prepared = co_await state_.write_inventory(Offset{0}, kSkipsAnywhere);
  if (!prepared) co_return prepared;
  begin_truncation(offset);
  state_.log_end_offset = offset;
  state_.log_start_offset = log_start_offset;
  state_.gaps.clear();
  state_.high_watermark = std::clamp(state_.high_watermark, log_start_offset, offset);
  state_.flushed.truncated_to(offset);
  // A Log always has a segment, so the old ones stay in the list until the new one exists.
  for (std::size_t i = state_.segments.size(); i-- > 0;) {
    const auto discarded = co_await state_.discard(state_.segments[i]);
    if (!discarded) {
      state_.offline = true;
      co_return discarded;
    }
  }
  const Segment::Place place(state_.disk, state_.directory, offset);
  auto segment = co_await create_from_spare_files(state_, place);
  state_.segments = {};
  if (!segment) {
    state_.offline = true;
    state_.segments.add(std::make_shared<Segment>(place, state_.config, state_.clock.wall_ms()));
    co_return segment.error();
  }
  state_.segments.add(std::move(*segment));
  state_.epochs.clear();
  const auto written = co_await state_.write_epochs();
  if (!written) co_return written;
  const auto removed = co_await state_.snapshots.remove_all();
  if (!removed) co_return removed;
  state_.producers.clear(offset);
  const auto forgotten = co_await state_.sync_names();
  if (!forgotten) co_return forgotten;
  co_return co_await state_.write_inventory();
}

}  // namespace muir::storage
