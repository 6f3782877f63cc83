#include "storage/log/log_tiering.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "storage/log/recovery/producer_replay.h"

namespace muir::storage {

// After all remote segments have expired, Kafka still reports the last offset that it uploaded.
void LogTiering::set_uploaded_end(Offset offset) {
  if (!state_.config.is_tiered || state_.is_truncating) return;
  if (offset > Offset{0} || state_.uploaded_end > state_.log_start_offset) state_.uploaded_end = offset;
}

UploadBacklog LogTiering::backlog(Offset uploaded_end) const {
  UploadBacklog backlog;
  const Offset from = std::max(uploaded_end, state_.log_start_offset);
  for (std::size_t i = state_.segments.size(); i-- > 0 && state_.end_offset_of(i) > from;) {
    const Segment& segment = *state_.segments[i];
    if (segment.base_offset() >= uploaded_end) backlog.only_local_bytes += segment.size_bytes();
    if (i + 1 == state_.segments.size()) continue;
    ++backlog.closed_segments;
    backlog.closed_bytes += segment.size_bytes();
  }
  return backlog;
}

std::shared_ptr<Segment> LogTiering::first_waiting() const {
  const Offset from = std::max(state_.uploaded_end, local_start_offset());
  const std::size_t index = state_.segments.floor(from);
  if (!state_.config.is_tiered || state_.log_end_offset <= from || index == SegmentList::kNone) return nullptr;
  return state_.segments[index];
}

// Its upload reports a segment that cannot be read.
Task<void> LogTiering::learn_upload_wait() {
  const auto segment = first_waiting();
  if (segment != nullptr && !segment->knows_first_timestamp()) std::ignore = co_await segment->load_first_timestamp();
}

std::int64_t LogTiering::upload_wait_ms() const {
  const auto segment = first_waiting();
  if (segment == nullptr) return 0;
  if (!state_.seen_end && state_.segments.size() > 1) return -1;
  return std::max<std::int64_t>(state_.clock.wall_ms() - segment->first_arrival_ms(), 1);
}

// KIP-1241: either limit is enough, and a negative one is not checked.
bool LogTiering::has_waited_for_upload(std::size_t index) const {
  const std::int64_t lag_ms = state_.config.remote_copy_lag_ms;
  const std::int64_t lag_bytes = state_.config.remote_copy_lag_bytes;
  if (lag_ms == 0 || lag_bytes == 0 || (lag_ms < 0 && lag_bytes < 0)) return true;
  if (lag_ms > 0 && state_.segments[index]->local_age_ms(state_.clock.wall_ms()) >= lag_ms) return true;
  std::int64_t newer_bytes = 0;
  for (std::size_t i = index + 1; i < state_.segments.size() && newer_bytes < lag_bytes; ++i)
    newer_bytes += state_.segments[i]->size_bytes();
  return lag_bytes > 0 && newer_bytes >= lag_bytes;
}

std::optional<std::size_t> LogTiering::next_upload() const {
  if (!state_.config.uploads_segments || state_.is_truncating || !state_.usable()) return std::nullopt;
  if (state_.gap_after(state_.uploaded_end) || state_.lacks_first_producers()) return std::nullopt;
  const std::size_t index = state_.segments.floor(std::max(state_.uploaded_end, local_start_offset()));
  const bool is_closed = index + 1 < state_.segments.size();
  if (!is_closed || state_.end_offset_of(index) > state_.last_stable_offset()) return std::nullopt;
  return has_waited_for_upload(index) ? std::optional(index) : std::nullopt;
}

std::optional<std::uint32_t> LogTiering::next_upload_bytes() const {
  const auto index = next_upload();
  return index ? std::optional(state_.segments[*index]->size_bytes()) : std::nullopt;
}

Task<Result<std::optional<ClosedSegment>>> LogTiering::open_next_upload() {
  const auto index = next_upload();
  if (!index) co_return std::optional<ClosedSegment>();
  const auto segment = state_.segments[*index];
  const std::uint64_t truncations = state_.truncations;
  auto opened = co_await open(*index);
  if (state_.truncations != truncations || std::ranges::count(state_.segments, segment) == 0)
    co_return std::optional<ClosedSegment>();
  if (!opened) co_return opened.error();
  co_return std::optional(std::move(*opened));
}

Task<Result<ClosedSegment>> LogTiering::open(std::size_t index) {
  const auto segment = state_.segments[index];
  const Offset base_offset = segment->base_offset();
  auto prefix = co_await prefix_before(state_.end_offset_of(index));
  if (!prefix) co_return prefix.error();
  const auto checked = co_await segment->check_max_timestamp();  // The timestamp decides when the copy expires.
  if (!checked && !is_damage(checked.error())) co_return checked.error();  // The upload locates damage.
  const auto file = co_await segment->file();
  if (!file) co_return file.error();
  const auto offsets = co_await open_index(base_offset, kIndexSuffix, segment->offset_index_bytes());
  if (!offsets) co_return offsets.error();
  const auto times = co_await open_index(base_offset, kTimeIndexSuffix, segment->time_index_bytes());
  if (!times) co_return times.error();
  const auto is_intact = co_await segment->transaction_index().collect(base_offset, prefix->end_offset + 1);
  if (!is_intact) co_return is_intact.error();
  const std::uint64_t aborted_bytes = segment->transaction_index().size() * AbortedTxn::kBytes;
  const auto aborted = co_await open_index(base_offset, kTxnIndexSuffix, aborted_bytes);
  if (!aborted) co_return aborted.error();
  const FileSlice batches{*file, 0, segment->size_bytes()};
  ClosedSegment closed{base_offset,       segment->largest_timestamp(), batches, *offsets, *times, *aborted,
                       std::move(*prefix)};
  co_return closed;
}

Task<Result<FileSlice>> LogTiering::open_index(Offset base_offset, std::string_view suffix, std::uint64_t size_bytes) {
  if (size_bytes == 0) co_return FileSlice();
  const std::string path = state_.path(offset_file_name(base_offset, suffix));
  const auto file = co_await state_.disk.open(path, OpenMode::read);
  if (!file) co_return file.error();
  const FileSlice slice{*file, 0, size_bytes};
  co_return slice;
}

// A snapshot that had to be replayed is stored, so that the next segment needs only its own batches.
Task<Result<LogPrefix>> LogTiering::prefix_before(Offset base_offset) {
  LogPrefix prefix{state_.log_start_offset, base_offset, state_.epochs.epochs(), {}};
  prefix.epochs.truncate_from_end(base_offset);
  const std::uint64_t truncations = state_.truncations;
  const SegmentList segments = state_.segments;
  ProducerState producers;
  const auto loaded = co_await state_.snapshots.load_newest(
      producers, state_.log_start_offset, base_offset, state_.clock.wall_ms(), state_.config.producer_id_expiration_ms);
  if (!loaded) co_return loaded.error();
  const bool has_snapshot = producers.end_offset() >= base_offset;
  const auto replayed = co_await replay_segments(segments, producers, base_offset);
  if (!replayed) co_return replayed.error();
  prefix.producer_snapshot = encode_producer_snapshot(producers);
  if (has_snapshot) co_return prefix;
  const auto turn = co_await state_.changes.turn();
  if (state_.usable() && state_.truncations == truncations && local_start_offset() < base_offset)
    std::ignore = co_await state_.snapshots.store(base_offset, prefix.producer_snapshot);
  co_return prefix;
}

void LogTiering::restore_epochs(const std::vector<EpochEntry>& older) {
  if (state_.is_truncating) return;
  const std::vector<EpochEntry>& known = state_.epochs.epochs().entries();
  LeaderEpochs all;
  for (const auto& [epoch, start_offset] : older)
    if (known.empty() || start_offset < known.front().start_offset) all.assign(epoch, start_offset);
  for (const auto& [epoch, start_offset] : known) all.assign(epoch, start_offset);
  all.truncate_from_start(state_.log_start_offset);
  if (all.entries() != known) state_.epochs.set_loaded(std::move(all), true);
}

}  // namespace muir::storage
