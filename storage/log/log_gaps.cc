#include "storage/log/log_gaps.h"

#include <algorithm>

#include "storage/log/recovery/log_rebuild.h"
#include "storage/log/segment/log_encryption.h"

namespace muir::storage {
namespace {

// Makes readers wait as for a truncation.
void begin_repair(LogState& log) {
  log.is_truncating = true;
  ++log.truncations;
  log.positions.clear();
}

// After a failure the indexes may be incomplete.  The next start rebuilds them.
Task<Result<void>> end_repair(LogState& log, Result<void> done) {
  if (done) done = co_await log.write_inventory();
  log.offline |= !done;
  if (!done) co_return Errc::log_offline;
  log.is_truncating = false;
  ++log.truncations;
  co_return ok();
}

// Rebuilds the segment of `offset` and, if a gap has ended, what was derived without its batches.
Task<Result<void>> rebuild_after_change(LogState& log, std::optional<Offset> offset, std::optional<LogGap> ended,
                                        bool had_wrong_producers = false) {
  had_wrong_producers |= log.has_gap_in_producers();
  LogRebuild rebuild(log, log.log_end_offset);
  if (ended) std::erase(log.gaps, *ended);
  if (!offset) {
    const Offset next = std::max(ended->end, log.segments.first()->base_offset());
    const auto is_right = co_await rebuild.has_snapshot_before(log.segments.floor(next));
    if (!is_right) co_return is_right.error();
    if (!*is_right || had_wrong_producers) offset = next;
  }
  Result<Offset> end = kNoOffset;
  if (offset) end = co_await rebuild.around(*offset);
  if (end && had_wrong_producers && !log.has_gap_in_producers()) {
    if (*end < log.log_end_offset) end = co_await rebuild.around(log.log_end_offset);
    log.producers = std::move(rebuild.producers());
    log.producers.set_end_offset(log.log_end_offset);
    log.producers.high_watermark_moved(log.high_watermark);
  }
  if (!end) co_return end.error();
  if (!ended || std::ranges::count(log.gaps, ended->end, &LogGap::end) > 0) co_return ok();
  const std::string marker = log.path(offset_file_name(ended->end, kGapSuffix));
  co_return co_await log.disk.remove(marker);
}

// If the epochs were rebuilt, they lack those that began in the gap.
void add_epochs_of(ByteView batches, Offset next, LeaderEpochFile& file) {
  LeaderEpochs merged = file.epochs();
  merged.truncate_from_end(wire::BatchView::parse(batches)->base_offset());
  bool is_new = false;
  for (auto batch = wire::BatchView::parse(batches); batch; batch = wire::BatchView::parse(batches)) {
    is_new |= file.epochs().epoch_for_offset(batch->last_offset()) != batch->leader_epoch();
    if (merged.latest_epoch() < batch->leader_epoch()) merged.assign(batch->leader_epoch(), batch->base_offset());
    batches = batches.subspan(batch->size_bytes());
  }
  for (const auto& [epoch, start] : file.epochs().entries())
    if (merged.latest_epoch() < epoch) merged.assign(epoch, std::max(start, next));
  if (is_new) file.set_loaded(std::move(merged), true);
}

// Returns whether the batches have all offsets from `begin` up to `end`.
bool cover(ByteView batches, Offset begin, Offset end) {
  for (auto batch = wire::BatchView::parse(batches); batch; batch = wire::BatchView::parse(batches)) {
    if (begin < batch->base_offset()) return false;
    begin = batch->end_offset();
    batches = batches.subspan(batch->size_bytes());
  }
  return begin == end;
}

// An empty segment at the start of the gap has only kept the place.  A start rebuilds a segment without an index.
Task<Result<void>> insert_segment(LogState& log, LogGap gap, Offset base_offset, std::size_t size_bytes) {
  const std::size_t before = log.segments.floor(gap.begin);
  std::shared_ptr<Segment> empty;
  if (before != SegmentList::kNone && log.segments[before]->base_offset() >= base_offset)
    empty = log.segments.remove(before);
  FileStatus status;
  status.size_bytes = size_bytes;
  status.modified_ms = log.clock.wall_ms();
  const Segment::Place place(log.disk, log.directory, base_offset);
  log.segments.add(Segment::existing(place, log.config, status, status.modified_ms));
  const std::string index = log.path(offset_file_name(base_offset, kIndexSuffix));
  const std::string path = log.path(offset_file_name(base_offset, kLogSuffix));
  const std::string temporary = path + std::string(kCleanedSuffix);
  auto done = co_await log.disk.remove(index);
  if (done) done = co_await log.write_epochs();
  if (done) done = co_await log.sync_names();
  if (done) done = co_await log.disk.rename(temporary, path);
  if (done && empty && empty->base_offset() != base_offset) done = co_await empty->remove_files();
  if (done) done = co_await log.disk.sync_directory(log.directory);
  co_return done;
}

}  // namespace

bool LogGaps::lies_in(const LogGap& gap, const wire::BatchView& batch) const {
  // DeleteRecords can put the start of a log into a batch.
  const bool is_at_start = gap.begin == state_.segments.first()->base_offset();
  return gap.begin <= (is_at_start ? batch.last_offset() : batch.base_offset()) && batch.last_offset() < gap.end &&
         batch.crc_is_valid();
}

std::optional<Offset> LogGaps::damaged_transaction_index() const {
  for (const auto& segment : state_.segments)
    if (segment->transaction_index().is_damaged()) return segment->base_offset();
  return std::nullopt;
}

Task<Result<void>> LogGaps::fill(LogGap gap, OwnedBytes batches, Offset next) {
  const auto first_batch = wire::BatchView::parse(batches);
  if (!first_batch) co_return Errc::corrupt_batch;
  const Offset base_offset = first_batch->base_offset();
  const bool has_records = batches.size() > wire::kBatchHeaderBytes;
  const auto prepared = co_await appender_.prepare_encryption();
  if (!prepared) co_return prepared;
  const auto change = co_await state_.changes.turn();
  const auto flush = co_await state_.flushes.turn();
  if (const auto usable = state_.usable(); !usable) co_return usable;
  if (first() != gap) co_return Errc::segments_changed;
  if (!cover(batches, std::max(gap.begin, state_.log_start_offset), next)) {
    const auto allowed = co_await state_.allow_skips_before(next);
    if (!allowed) co_return state_.failed(allowed.error());
  }
  if (state_.encryption) {
    WriteKey key;
    auto encrypted = state_.encryption->cipher()->encrypt(batches, key);
    if (!encrypted) co_return encrypted.error();
    batches = std::move(*encrypted);
  }
  const std::string temporary = state_.path(offset_file_name(base_offset, kLogSuffix)) + std::string(kCleanedSuffix);
  const auto file = co_await state_.disk.open(temporary, OpenMode::replace);
  if (!file) co_return state_.failed(file.error());
  const ByteView stored = batches;
  const std::span<const ByteView> parts(&stored, 1);
  auto done = co_await (*file)->write(0, parts);
  if (done) done = co_await (*file)->sync_data();
  if (!done) co_return state_.failed(done.error());

  begin_repair(state_);
  add_epochs_of(stored, next, state_.epochs);
  done = co_await insert_segment(state_, gap, base_offset, stored.size());
  const auto ended = next == gap.end ? std::optional(gap) : std::nullopt;
  if (!ended) std::ranges::replace(state_.gaps, gap, LogGap{next, gap.end});
  if (done) done = co_await rebuild_after_change(state_, base_offset, ended);
  const std::string damaged = state_.path(offset_file_name(gap.end, kDamagedSuffix));
  if (done && ended && has_records && base_offset == gap.begin) done = co_await state_.disk.remove(damaged);
  co_return co_await end_repair(state_, done);
}

Task<Result<void>> LogGaps::restore_first_producers(Offset offset, OwnedBytes snapshot) {
  const auto change = co_await state_.changes.turn();
  const auto flush = co_await state_.flushes.turn();
  if (const auto usable = state_.usable(); !usable) co_return usable;
  if (!lack_first_producers() || offset != state_.local_start_offset()) co_return Errc::segments_changed;
  const bool had_wrong_producers = state_.has_gap_in_producers();
  auto done = co_await state_.snapshots.store(offset, std::move(snapshot));
  if (!done) co_return state_.failed(done.error());
  begin_repair(state_);
  done = co_await rebuild_after_change(state_, offset, state_.gaps.front(), had_wrong_producers);
  co_return co_await end_repair(state_, done);
}

Task<Result<void>> LogGaps::dismiss(LogGap gap) {
  const auto change = co_await state_.changes.turn();
  const auto flush = co_await state_.flushes.turn();
  if (const auto usable = state_.usable(); !usable || std::ranges::count(state_.gaps, gap) == 0) co_return usable;
  if (std::max(gap.begin, state_.log_start_offset) < gap.end) {
    const auto allowed = co_await state_.allow_skips_before(gap.end);
    if (!allowed) co_return state_.failed(allowed.error());
  }
  begin_repair(state_);
  const auto done = co_await rebuild_after_change(state_, std::nullopt, gap);
  co_return co_await end_repair(state_, done);
}

Task<Result<void>> LogGaps::cut_out_damage(Offset offset) {
  const auto change = co_await state_.changes.turn();
  const auto flush = co_await state_.flushes.turn();
  if (const auto usable = state_.usable(); !usable) co_return usable;
  begin_repair(state_);
  const auto done = co_await rebuild_after_change(state_, offset, std::nullopt);
  co_return co_await end_repair(state_, done);
}

}  // namespace muir::storage
