#include "storage/log/log_reader.h"

#include <algorithm>
#include <utility>

#include "storage/log/batches/batch_verifier.h"
#include "storage/log/batches/unprotected_fields.h"
#include "storage/log/files/errc.h"
#include "storage/log/files/file_names.h"
#include "storage/log/segment/log_encryption.h"
#include "storage/log/segment/segment_list.h"

namespace muir::storage {
namespace {

std::shared_ptr<const LogCipher> cipher_of(const LogState& log) {
  return log.encryption == nullptr ? nullptr : log.encryption->cipher();
}

// From one segment to the next, until an entry says that nothing older was open then.
Task<Result<std::vector<AbortedTxn>>> collect(std::vector<std::shared_ptr<Segment>> segments, Offset from,
                                              Offset upper) {
  std::vector<AbortedTxn> all;
  for (const auto& segment : segments) {
    const auto search = co_await segment->transaction_index().collect(from, upper);
    if (!search) co_return search.error();
    all.insert(all.end(), search->txns.begin(), search->txns.end());
    if (search->is_complete) break;
  }
  co_return all;
}

// The place of the batch that a read begins with.
struct FirstBatch {
  std::uint32_t position = 0;
  Offset base_offset;
  std::optional<std::uint32_t> end_position;  // Absent if its header was not read.
};

// Like Segment::locate(), but reads nothing if the position is `known`.
Task<Result<std::optional<FirstBatch>>> find_first(Segment& segment, Offset from, std::optional<std::uint32_t> known) {
  if (known && *known < segment.size_bytes()) co_return std::optional(FirstBatch{*known, from, std::nullopt});
  const auto found = co_await segment.locate(from);
  if (!found) co_return found.error();
  if (!*found) co_return std::optional<FirstBatch>{};
  co_return std::optional(FirstBatch{(*found)->position, (*found)->header.base_offset, (*found)->end_position()});
}

// Returns the end of the batch that a read begins with.
Task<Result<std::uint32_t>> end_of(Segment& segment, FirstBatch first) {
  if (first.end_position) co_return *first.end_position;
  const auto found = co_await segment.locate(first.base_offset);
  if (!found) co_return found.error();
  if (!*found || (*found)->position != first.position) co_return Errc::corrupt_segment;
  co_return (*found)->end_position();
}

// Corrects the leader epoch of the batch at `position`, if nothing else of it is damaged.  Returns whether it did.
Task<Result<bool>> restore_leader_epoch(LogState& log, Segment& segment, std::uint32_t position, Offset end_offset) {
  const std::uint64_t truncations = log.truncations;
  const auto file = co_await segment.file();
  if (!file) co_return file.error();
  const std::uint32_t size = segment.size_bytes();
  if (size <= position) co_return false;
  const BatchRange range{position, size, size, segment.base_offset(), end_offset, &log.epochs.epochs()};
  const auto epoch = co_await find_lost_epoch(*file, range);
  if (!epoch) co_return epoch.error();
  if (!*epoch) co_return false;
  const auto change = co_await log.changes.turn();
  const auto flush = co_await log.flushes.turn();
  if (!log.usable() || log.truncations != truncations) co_return false;
  const auto written = co_await overwrite_leader_epoch(*file, position, **epoch);
  if (!written) co_return written.error();
  co_return true;
}

}  // namespace

TimestampedOffset LogReader::earliest_offset() const {
  const auto earliest = state_.epochs.epochs().earliest();
  const bool known = earliest && earliest->start_offset <= state_.log_start_offset;
  return {kNoTimestamp, state_.log_start_offset, known ? earliest->epoch : kNoEpoch};
}

TimestampedOffset LogReader::latest_offset() const {
  return {kNoTimestamp, state_.log_end_offset, state_.epochs.epochs().latest_epoch().value_or(kNoEpoch)};
}

Io<LogSlice> LogReader::read(Offset from, std::uint64_t bytes_max, bool at_least_one_batch, Offset upper_bound) {
  if (from < state_.log_start_offset || from > state_.log_end_offset) return Error{Errc::offset_out_of_range};
  if (state_.config.is_tiered && from < state_.local_start_offset()) return Error{Errc::offset_out_of_range};
  upper_bound = std::min(upper_bound, state_.log_end_offset);
  if (from >= upper_bound) return LogSlice{{}, from};
  if (auto slice = read_from_memory(from, bytes_max, upper_bound)) {
    const std::size_t index = state_.segments.floor(from);
    const auto position = static_cast<std::uint32_t>(slice->bytes.position);
    const Segment& segment = *state_.segments[index];
    const std::int64_t now_ms = state_.clock.wall_ms();
    if (segment.is_fresh(position, now_ms) && !segment.is_check_due(now_ms, index + 1 == state_.segments.size()))
      return std::move(*slice);
  }
  return read_between_truncations(from, bytes_max, at_least_one_batch, upper_bound);
}

bool LogReader::use_recent_copy(LogSlice& slice) const {
  const RecentCopy& recent = state_.positions.recent_copy();
  if (slice.segment != recent.segment || slice.bytes.position != recent.position ||
      slice.bytes.size_bytes != recent.stored_bytes)
    return false;
  const auto copy = recent.batches.lock();
  if (copy == nullptr || (state_.encryption && !state_.encryption->has_key())) return false;
  slice.bytes = {copy, 0, copy->bytes().size()};
  return true;
}

Io<FileSlice> LogReader::decrypt(LogSlice slice, bool at_least_one_batch) {
  if (!state_.encryption || slice.bytes.size_bytes == 0) return std::move(slice.bytes);
  return decrypt_stored(std::move(slice), at_least_one_batch);
}

Task<Result<FileSlice>> LogReader::decrypt_stored(LogSlice slice, bool at_least_one_batch) {
  const std::uint64_t truncations = state_.truncations;
  auto plain = co_await state_.encryption->decrypt(slice.bytes, at_least_one_batch);
  if (state_.truncations != truncations) co_return FileSlice{};  // As in read_between_truncations().
  if (plain) co_return plain;
  if (!is_damage(plain.error())) co_return state_.failed(plain.error());
  corruption_ = {state_.path(offset_file_name(slice.segment, kLogSuffix)),
                 static_cast<std::uint32_t>(slice.bytes.position), slice.base_offset};
  co_return plain;
}

Task<Result<void>> LogReader::await_truncation() {
  while (state_.is_truncating) {
    if (state_.offline) co_return Errc::log_offline;
    const auto turn = co_await state_.changes.turn();
  }
  co_return ok();
}

// A read that a truncation overtakes returns no records: the reader tries again and finds what is there then.  After
// a compaction it is repeated here, because a coordinator that loads its log takes an empty result for the end.
Task<Result<LogSlice>> LogReader::read_between_truncations(Offset from, std::uint64_t bytes_max,
                                                           bool at_least_one_batch, Offset upper_bound) {
  if (state_.is_truncating) {
    const auto ended = co_await await_truncation();
    if (!ended) co_return ended.error();
    co_return co_await read(from, bytes_max, at_least_one_batch, upper_bound);
  }
  const std::uint64_t truncations = state_.truncations;
  const std::uint32_t clearings = state_.positions.clearings();
  Result<LogSlice> slice = LogSlice{};
  if (auto known = read_from_memory(from, bytes_max, upper_bound)) {
    const std::size_t index = state_.segments.floor(from);
    slice = co_await hand_out(state_.segments[index], state_.end_offset_of(index), std::move(*known), from);
  } else {
    slice = co_await read_from_disk(from, bytes_max, at_least_one_batch, upper_bound);
  }
  if (!slice && slice.error() == Errc::offset_out_of_range) {
    const auto turn = co_await state_.changes.turn();  // A compaction may be replacing the segment.
  }
  if (state_.truncations != truncations) co_return LogSlice{{}, from};
  const bool was_compacted = state_.positions.clearings() != clearings;
  if (was_compacted) co_return co_await read(from, bytes_max, at_least_one_batch, upper_bound);
  co_return slice;
}

// A failing disk takes the log offline, a damaged batch does not: the others are as good as ever.
Error LogReader::read_failed(const Segment& segment, Offset asked, Error error) {
  if (error == Errc::invalid_record) return error;  // Of a look-up by time: the batch is above a limit.
  if (state_.closed) return Errc::closed;           // The directory may have been renamed for deletion.
  const bool is_deleted =
      segment.file_path().ends_with(kDeletedSuffix) ||
      std::ranges::find(state_.segments, &segment, &std::shared_ptr<Segment>::get) == state_.segments.end();
  // Its files may be gone or cut, which says nothing about the disk.
  if (is_deleted || state_.is_truncating) return Errc::offset_out_of_range;
  if (!is_damage(error)) return state_.failed(error);
  corruption_ = {segment.file_path(), segment.damaged_at(), asked};
  return error;
}

Task<Result<LogSlice>> LogReader::hand_out(std::shared_ptr<Segment> segment, Offset segment_end_offset, LogSlice slice,
                                           Offset asked) {
  const auto begin = static_cast<std::uint32_t>(slice.bytes.position);
  const auto end = static_cast<std::uint32_t>(begin + slice.bytes.size_bytes);
  const bool is_active = segment == state_.segments.active();
  const bool may_be_written = is_active && state_.changes.is_taken();
  if (!may_be_written && segment->is_check_due(state_.clock.wall_ms(), is_active))
    co_await segment->check_for_changes(state_.clock.wall_ms());
  if (!segment->is_fresh(begin, state_.clock.wall_ms())) {
    const LeaderEpochs* const epochs = &state_.epochs.epochs();
    auto good_end = co_await segment->verified_end(begin, end, segment_end_offset, epochs, slice.base_offset);
    if (!good_end && is_damage(good_end.error())) {
      const auto is_restored = co_await restore_leader_epoch(state_, *segment, begin, segment_end_offset);
      if (!is_restored) good_end = is_restored.error();
      if (is_restored && *is_restored)
        good_end = co_await segment->verified_end(begin, end, segment_end_offset, epochs, slice.base_offset);
    }
    if (!good_end) co_return read_failed(*segment, asked, good_end.error());
    slice.bytes.size_bytes = *good_end - begin;
  }
  co_return slice;
}

// A batch begins at `from` and another at `upper_bound`, or the log ends there, and all between is wanted.
std::optional<LogSlice> LogReader::read_from_memory(Offset from, std::uint64_t bytes_max, Offset upper_bound) const {
  const std::size_t index = state_.segments.floor(from);
  if (state_.is_truncating || index == SegmentList::kNone) return std::nullopt;
  Segment& segment = *state_.segments[index];
  const auto start = state_.positions.find(from, segment.base_offset());
  if (!start) return std::nullopt;

  const Offset end_offset = state_.end_offset_of(index);
  std::optional<std::uint32_t> end = segment.size_bytes();
  if (upper_bound < end_offset) end = state_.positions.find(upper_bound, segment.base_offset());
  if (!end || *end <= *start || *end - *start > bytes_max) return std::nullopt;

  auto file = segment.file();
  if (!file.await_ready()) return std::nullopt;
  auto pinned = file.await_resume();
  if (!pinned) return std::nullopt;
  const std::uint32_t size = *end - *start;
  return LogSlice{{std::move(*pinned), *start, size}, from, segment.base_offset(), size, end_offset < upper_bound};
}

Task<Result<LogSlice>> LogReader::read_from_disk(Offset from, std::uint64_t bytes_max, bool at_least_one_batch,
                                                 Offset upper_bound) {
  const std::uint32_t clearings = state_.positions.clearings();
  std::size_t index = state_.segments.floor(from);
  if (index == SegmentList::kNone) index = 0;
  for (; index < state_.segments.size(); ++index) {
    const auto segment = state_.segments[index];
    const Offset end_offset = state_.end_offset_of(index);
    std::uint64_t limit = segment->size_bytes();
    const auto first = co_await find_first(*segment, from, state_.positions.find(from, segment->base_offset()));
    if (!first) co_return read_failed(*segment, from, first.error());
    if (!*first) {
      if (const auto gap = state_.gap_after(from); gap && gap->end == end_offset)
        co_return read_failed(*segment, from, segment->damaged(segment->size_bytes(), Errc::corrupt_segment));
      // Compaction left nothing from here to the end of the segment.  Retention may have shifted the list meanwhile.
      index = state_.segments.floor(segment->base_offset());
      if (index == SegmentList::kNone) co_return Errc::offset_out_of_range;
      continue;
    }
    bool is_batch_at_upper_bound = false;
    if (upper_bound < end_offset) {
      const auto beyond = co_await segment->locate(upper_bound);
      if (!beyond) co_return read_failed(*segment, upper_bound, beyond.error());
      if (*beyond) limit = (*beyond)->position;
      is_batch_at_upper_bound = *beyond && (*beyond)->header.base_offset >= upper_bound;
    }
    const std::uint32_t start = (*first)->position;
    if (limit <= start) co_return LogSlice{{nullptr, start, 0}, from, segment->base_offset()};
    std::uint64_t end = limit;
    Offset next_offset = kNoOffset;
    if (limit - start > bytes_max) {
      const auto boundary = co_await segment->boundary_before(start, start + bytes_max);
      if (!boundary) co_return read_failed(*segment, from, boundary.error());
      end = boundary->position;
      next_offset = boundary->offset;
      if (end == start) {  // The first batch is too large, or damaged.
        const auto first_end = co_await end_of(*segment, **first);
        if (!first_end) co_return read_failed(*segment, from, first_end.error());
        if (at_least_one_batch) end = *first_end;
        next_offset = kNoOffset;
      }
    } else if (is_batch_at_upper_bound && state_.positions.clearings() == clearings) {
      state_.positions.remember(upper_bound, segment->base_offset(), static_cast<std::uint32_t>(limit));
    }
    // The segment was truncated or compacted meanwhile, so these positions are out of date.
    if (state_.positions.clearings() != clearings) co_return LogSlice{{}, from};
    LogSlice slice{
        {nullptr, start, end - start}, from, segment->base_offset(), limit - start, end_offset < upper_bound};
    if (end == start) co_return slice;
    const auto file = co_await segment->file();
    if (!file) co_return read_failed(*segment, from, file.error());
    slice.bytes.file = *file;
    slice.base_offset = (*first)->base_offset;
    auto checked = co_await hand_out(segment, end_offset, std::move(slice), from);
    // The next read trusts this position, so it is kept only if the batches before it are verified.
    const bool is_whole = checked && checked->bytes.size_bytes == end - start;
    if (is_whole && next_offset != kNoOffset && state_.positions.clearings() == clearings)
      state_.positions.remember(next_offset, segment->base_offset(), static_cast<std::uint32_t>(end));
    co_return checked;
  }
  co_return LogSlice{{}, from};
}

Task<Result<void>> LogReader::check_max_timestamps(std::size_t count) {
  const auto first = state_.segments.begin();
  const auto end = first + static_cast<std::ptrdiff_t>(std::min(count, state_.segments.size()));
  const std::vector<std::shared_ptr<Segment>> segments(first, end);
  for (const auto& segment : segments) {
    const auto checked = co_await segment->check_max_timestamp();
    if (!checked) co_return read_failed(*segment, segment->base_offset(), checked.error());
  }
  co_return ok();
}

Task<Result<std::optional<TimestampedOffset>>> LogReader::offset_for_timestamp(std::int64_t timestamp) {
  const auto ended = co_await await_truncation();
  if (!ended) co_return ended.error();
  const auto checked = co_await check_max_timestamps();
  if (!checked) co_return checked.error();
  for (std::size_t i = 0; i < state_.segments.size(); ++i) {
    const auto segment = state_.segments[i];
    if (segment->largest_timestamp() < timestamp) continue;
    Epoch leader_epoch = kNoEpoch;
    const auto cipher = cipher_of(state_);
    const auto found =
        co_await segment->find_by_timestamp(timestamp, state_.log_start_offset, state_.end_offset_of(i),
                                            state_.config.decompression_limits(), cipher.get(), &leader_epoch);
    if (!found) co_return read_failed(*segment, state_.log_start_offset, found.error());
    // All records of that time may be deleted and their segment still there.  Kafka does not look at the next one.
    if (!*found) co_return std::optional<TimestampedOffset>{};
    co_return std::optional(TimestampedOffset{(*found)->timestamp, (*found)->offset, leader_epoch});
  }
  co_return std::optional<TimestampedOffset>{};
}

Task<Result<std::optional<TimestampedOffset>>> LogReader::offset_of_max_timestamp() {
  const auto ended = co_await await_truncation();
  if (!ended) co_return ended.error();
  const auto checked = co_await check_max_timestamps();
  if (!checked) co_return checked.error();
  std::size_t index = 0;
  for (std::size_t i = 1; i < state_.segments.size(); ++i)
    if (state_.segments[i]->max_timestamp().timestamp > state_.segments[index]->max_timestamp().timestamp) index = i;
  const auto latest = state_.segments[index];
  Epoch leader_epoch = kNoEpoch;
  const auto cipher = cipher_of(state_);
  const auto found = co_await latest->find_max_timestamp(
      state_.end_offset_of(index), state_.config.decompression_limits(), cipher.get(), &leader_epoch);
  if (!found) co_return read_failed(*latest, latest->base_offset(), found.error());
  if (!*found) co_return std::optional<TimestampedOffset>{};
  co_return std::optional(TimestampedOffset{(*found)->timestamp, (*found)->offset, leader_epoch});
}

Task<Result<std::vector<AbortedTxn>>> LogReader::aborted_transactions(Offset from, Offset upper) {
  const std::size_t floor = state_.segments.floor(from);
  const auto first = state_.segments.begin() + static_cast<std::ptrdiff_t>(floor == SegmentList::kNone ? 0 : floor);
  const auto all = co_await collect({first, state_.segments.end()}, from, upper);
  co_return all;
}

Io<std::vector<AbortedTxn>> LogReader::aborted_transactions_in(const LogSlice& slice, Offset from) {
  if (slice.segment == kNoOffset) return std::vector<AbortedTxn>{};
  bool any = false;
  for (std::size_t i = state_.segments.size(); i-- > 0 && state_.segments[i]->base_offset() >= slice.segment;)
    any |= state_.segments[i]->transaction_index().reaches(from);
  if (!any) return std::vector<AbortedTxn>{};
  return collect_aborted_in(slice, from);
}

Task<Result<std::vector<AbortedTxn>>> LogReader::collect_aborted_in(LogSlice slice, Offset from) {
  const std::size_t floor = state_.segments.floor(slice.segment);
  if (floor == SegmentList::kNone) co_return std::vector<AbortedTxn>{};
  const std::vector<std::shared_ptr<Segment>> segments(state_.segments.begin() + static_cast<std::ptrdiff_t>(floor),
                                                       state_.segments.end());
  Offset upper = segments.size() > 1 ? segments[1]->base_offset() : state_.log_end_offset;
  const auto bound = co_await segments[0]->indexed_offset_from(slice.bytes.position + slice.bytes.size_bytes);
  if (!bound) co_return bound.error();
  if (*bound) upper = **bound;
  const auto all = co_await collect(segments, from, upper);
  co_return all;
}

}  // namespace muir::storage
