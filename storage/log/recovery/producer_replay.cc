#include "storage/log/recovery/producer_replay.h"

#include <algorithm>

namespace muir::storage {
namespace {

// A snapshot only shortens the next replay, so a full disk is no reason to fail.
Task<Result<void>> take_if_there_is_room(ProducerSnapshots& snapshots, const ProducerState& state) {
  const auto taken = co_await snapshots.take(state);
  if (!taken && !is_out_of_space(taken.error())) co_return taken.error();
  co_return ok();
}

}  // namespace

Task<Result<void>> ProducerReplay::run() {
  // Nothing was there, so nothing can come back by cutting.
  const bool stays_empty = state.is_empty() && state.end_offset() >= end_offset;
  if (end_offset != state.end_offset()) {
    const auto loaded = co_await snapshots.reload(state, log_start_offset, end_offset, now_ms, expiration_ms);
    if (!loaded) co_return loaded.error();
  } else {
    const auto cleaned = co_await remove_snapshots_of_another_log();
    if (!cleaned) co_return cleaned.error();
    state.log_start_moved(log_start_offset);
    snapshots.log_start_moved(log_start_offset);
  }
  if (end_offset > state.end_offset() && !stays_empty) {
    for (std::size_t i = segments.floor(state.end_offset()) == SegmentList::kNone ? 0
                                                                                  : segments.floor(state.end_offset());
         i < segments.size() && segments[i]->base_offset() < end_offset; ++i) {
      const auto segment = segments[i];
      state.set_end_offset(std::max({segment->base_offset(), state.end_offset(), log_start_offset}));
      const bool is_one_of_the_last_two = i + 2 >= segments.size();
      if (is_one_of_the_last_two && state.end_offset() == segment->base_offset()) {
        const auto taken = co_await take_if_there_is_room(snapshots, state);
        if (!taken) co_return taken.error();
      }
      if (resume_points != nullptr && segment == segments.active()) {
        const auto point = co_await resume_points->find_in(segment);
        if (point && state.end_offset().value < point->end_offset && point->end_offset <= end_offset.value)
          resume_points->load_producers(*point, state);
      }
      const auto replayed = co_await replay_segment(segment, state, end_offset, fails_at_damage);
      if (!replayed) co_return replayed.error();
    }
  }
  state.set_end_offset(end_offset);
  const auto taken = co_await take_if_there_is_room(snapshots, state);
  co_return taken;
}

// A log that was cut within a batch ends below where it said when it is opened again, and below its last snapshot.
Task<Result<void>> ProducerReplay::remove_snapshots_of_another_log() {
  const std::vector<Offset> offsets(snapshots.offsets().begin(), snapshots.offsets().end());
  for (const Offset offset : offsets) {
    if (offset <= end_offset) continue;
    const auto removed = co_await snapshots.remove(offset);
    if (!removed) co_return removed.error();
  }
  co_return ok();
}

Task<Result<void>> replay_segment(std::shared_ptr<Segment> segment, ProducerState& state, Offset end_offset,
                                  bool fails_at_damage) {
  const auto first = co_await segment->locate(state.end_offset());
  if (!first && is_damage(first.error()) && !fails_at_damage) co_return ok();  // Readers will be told.
  if (!first) co_return first.error();
  if (!*first) co_return ok();
  const auto file = co_await segment->file();
  if (!file) co_return file.error();
  BatchScanner scanner(*file, (*first)->position, segment->size_bytes(), BatchScanner::kSequentialChunkBytes);
  for (;;) {
    const auto batch = co_await scanner.next();
    if (!batch && is_damage(batch.error()) && !fails_at_damage) co_return ok();
    if (!batch) co_return batch.error();
    const bool is_in_place =
        *batch ? state.end_offset() <= (*batch)->header.last_offset() && (*batch)->header.last_offset() < end_offset
               : scanner.position() == segment->size_bytes();
    if (!is_in_place && fails_at_damage) co_return Errc::corrupt_segment;
    if (!*batch || (*batch)->header.base_offset >= end_offset) co_return ok();
    const BatchHeader header = (*batch)->header;
    state.set_end_offset(header.last_offset() + 1);
    if (!header.has_producer_id() && !fails_at_damage) continue;
    const auto intact = co_await scanner.check_crc();
    if (!intact && is_damage(intact.error()) && !fails_at_damage) continue;
    if (!intact) co_return intact;
    if (!header.has_producer_id()) continue;

    std::optional<EndTxnMarker> marker;
    if (header.is_control()) {
      const auto bytes = co_await scanner.bytes();
      if (!bytes) co_return bytes.error();
      if (const auto view = wire::BatchView::parse(*bytes)) marker = EndTxnMarker::of(*view);
    }
    ProducerChanges changes(state, AppendOrigin::replication);
    const auto added = changes.add(header, marker);
    if (!added) co_return added.error();
    state.apply(changes);
  }
}

Task<Result<void>> replay_segments(const SegmentList& segments, ProducerState& state, Offset end_offset) {
  const std::size_t floor = segments.floor(state.end_offset());
  for (std::size_t i = floor == SegmentList::kNone ? 0 : floor; i < segments.size(); ++i) {
    if (segments[i]->base_offset() >= end_offset) break;
    const auto replayed = co_await replay_segment(segments[i], state, end_offset);
    if (!replayed && replayed.error() != Errc::corrupt_segment) co_return replayed;
  }
  co_return ok();
}

}  // namespace muir::storage
