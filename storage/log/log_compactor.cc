// The order on disk is Kafka's, so that either finishes what the other began (TemporaryFiles):
//   1. "<base>.*.cleaned" becomes "<base>.*.swap"    before: the old segments are the log; after: the swap is
//   2. the old segments become "*.deleted"
//   3. "<base>.*.swap" becomes "<base>.*"
// Kafka trusts the file system to keep the order of renames.  Here the directory is synced between the steps.
#include "storage/log/log_compactor.h"

#include <algorithm>
#include <limits>
#include <string>
#include <utility>

#include "storage/log/files/errc.h"
#include "storage/log/files/file_names.h"
#include "storage/log/segment/log_encryption.h"
#include "storage/log/segment/segment_list.h"

namespace muir::storage {

CleanableLog LogCompactor::cleanable() const {
  CleanableLog log;
  log.directory = state_.directory;
  log.config = state_.config;
  log.log_start_offset = state_.log_start_offset;
  log.log_end_offset = state_.log_end_offset;
  log.last_stable_offset = state_.last_stable_offset();
  // Cleaning would merge the segments around a gap, and would not know the markers in it.
  if (state_.gap_after(kNoOffset)) log.last_stable_offset = state_.log_start_offset;
  log.truncations = state_.truncations;
  if (state_.encryption) log.cipher = state_.encryption->cipher();
  for (const auto& segment : state_.segments)
    log.segments.push_back({segment->base_offset(), segment->size_bytes(), segment->offset_index_bytes(),
                            segment->time_index_bytes(), segment->modified_ms(), segment->largest_timestamp()});
  return log;
}

ActiveProducers LogCompactor::active_producers() const {
  ActiveProducers active;
  for (const auto& [id, producer] : state_.producers.producers()) {
    LastRecord last{std::nullopt, producer.producer_epoch};
    if (producer.last_data_offset().value >= 0) last.last_data_offset = producer.last_data_offset();
    active.emplace(id, last);
  }
  return active;
}

Task<Result<std::int64_t>> LogCompactor::note_all_deletions() {
  constexpr std::int64_t kNotesPerRetention = 16;
  const std::int64_t interval_ms = state_.config.delete_retention_ms / kNotesPerRetention;
  const auto change = co_await state_.changes.turn();
  if (const auto may = state_.usable(); !may) co_return may.error();
  LogMark::Facts facts = state_.mark.facts();
  const std::int64_t now_ms = std::max<std::int64_t>(state_.clock.wall_ms(), 0);
  const bool is_recent = facts.complete_at_ms > 0 && std::abs(now_ms - facts.complete_at_ms) < interval_ms;
  if (is_recent && facts.complete_end <= state_.log_end_offset && facts.skips_end != kSkipsAnywhere)
    co_return facts.complete_at_ms + interval_ms;
  facts = {std::min(facts.skips_end, state_.log_end_offset), state_.high_watermark, now_ms};
  const auto stored = co_await state_.mark.store(facts);
  if (!stored) co_return state_.failed(stored.error());
  co_return now_ms + interval_ms;
}

// If the end of the log is lost, its file may have changed since the last remaining record was written.
std::int64_t LogCompactor::had_all_deletions_at_ms(bool has_lost_records) const {
  const LogMark::Facts& facts = state_.mark.facts();
  has_lost_records |= state_.log_end_offset < facts.complete_end;
  if (facts.complete_at_ms > 0 && !has_lost_records) return facts.complete_at_ms;
  std::int64_t written_ms = std::numeric_limits<std::int64_t>::max();
  for (const auto& segment : state_.segments) {
    if (segment->size_bytes() == 0) continue;
    written_ms = segment->modified_ms();
    if (has_lost_records) written_ms = std::min(written_ms, segment->largest_timestamp());
  }
  return written_ms;
}

bool LogCompactor::has_replaced(const SegmentSwap& swap) const {
  if (swap.directory != state_.directory || swap.truncations != state_.truncations) return false;
  std::size_t at = state_.segments.floor(swap.base_offset);
  if (at == SegmentList::kNone || at + swap.replaced.size() >= state_.segments.size()) return false;
  for (const CleanableSegment& replaced : swap.replaced) {
    const Segment& segment = *state_.segments[at++];
    if (segment.base_offset() != replaced.base_offset || segment.size_bytes() != replaced.size_bytes) return false;
  }
  return true;
}

Task<Result<void>> LogCompactor::replace_segments(SegmentSwap swap) {
  const auto change = co_await state_.changes.turn();
  const auto flush = co_await state_.flushes.turn();
  const auto may = state_.usable();
  if (!may) co_return may;
  if (!has_replaced(swap)) co_return Errc::segments_changed;
  const auto swapped = co_await swap_in(swap);
  if (swapped) co_return ok();
  // Half done: the next start decides by what is in the directory, so nothing more may be written meanwhile.
  state_.offline = true;
  co_return Errc::log_offline;
}

Task<Result<void>> LogCompactor::swap_in(SegmentSwap swap) {
  const Offset end = state_.end_offset_of(state_.segments.floor(swap.replaced.back().base_offset));
  const auto allowed = co_await state_.allow_skips_before(end);
  if (!allowed) co_return allowed;
  const auto unlisted = co_await state_.write_inventory(swap.base_offset, swap.replaced.back().base_offset + 1);
  if (!unlisted) co_return unlisted;
  const auto committed = co_await rename_all(swap.base_offset, kCleanedSuffix, kSwapSuffix);
  if (!committed) co_return committed.error();
  const auto removed = co_await remove_replaced(swap);
  if (!removed) co_return removed.error();
  const auto renamed = co_await rename_all(swap.base_offset, kSwapSuffix, "");
  if (!renamed) co_return renamed.error();

  const Segment::Place place(state_.disk, state_.directory, swap.base_offset);
  const auto status = co_await state_.disk.status(state_.path(offset_file_name(swap.base_offset, kLogSuffix)));
  if (!status) co_return status.error();
  if (!*status) co_return Errc::corrupt_segment;
  const auto cleaned = Segment::existing(place, state_.config, **status, state_.clock.wall_ms());
  const auto loaded = co_await cleaned->load_indexes();
  if (!loaded) co_return loaded.error();
  const std::size_t first = state_.segments.floor(swap.base_offset);
  for (std::size_t i = 0; i < swap.replaced.size(); ++i) state_.segments.remove(first);
  state_.segments.add(cleaned);
  state_.positions.clear();
  co_return co_await state_.write_inventory();
}

Task<Result<void>> LogCompactor::remove_replaced(SegmentSwap swap) {
  std::size_t at = state_.segments.floor(swap.base_offset);
  for (const CleanableSegment& replaced : swap.replaced) {
    const auto segment = state_.segments[at++];
    auto paths = co_await segment->rename_with_suffix(kDeletedSuffix);
    if (!paths) co_return paths.error();
    state_.trash.add(std::move(*paths), state_.clock.wall_ms() + state_.config.file_delete_delay_ms);
    if (replaced.base_offset == swap.base_offset) continue;  // Its snapshot is that of the new segment.
    const auto forgotten = co_await state_.snapshots.remove(replaced.base_offset);
    if (!forgotten) co_return forgotten.error();
  }
  const auto named = co_await state_.disk.sync_directory(state_.directory);
  co_return named;
}

// All files of one segment, those that are there; durably.
Task<Result<void>> LogCompactor::rename_all(Offset base_offset, std::string_view from, std::string_view to) {
  for (const std::string_view kind : {kLogSuffix, kIndexSuffix, kTimeIndexSuffix, kTxnIndexSuffix}) {
    const std::string file = state_.path(offset_file_name(base_offset, kind));
    const std::string source = file + std::string(from);
    const std::string target = file + std::string(to);
    const auto status = co_await state_.disk.status(source);
    if (!status) co_return status.error();
    if (!*status) continue;
    const auto renamed = co_await state_.disk.rename(source, target);
    if (!renamed) co_return renamed.error();
  }
  const auto named = co_await state_.disk.sync_directory(state_.directory);
  co_return named;
}

}  // namespace muir::storage
