#include "storage/log/log_gaps.h"

#include <algorithm>
#include <utility>

#include "storage/log/log_encryption.h"
#include "storage/log/producer_replay.h"
#include "storage/log/segment_recovery.h"

namespace muir::storage {

bool LogGaps::belongs_into(const LogGap& gap, const wire::BatchView& batch) const {
  // DeleteRecords can put the start of a log into a batch.
  const bool is_at_start = gap.begin == state_.segments.first()->base_offset();
  if ((is_at_start ? batch.last_offset() : batch.base_offset()) < gap.begin || gap.end <= batch.last_offset())
    return false;
  const auto epoch = state_.epochs.epochs().epoch_for_offset(batch.last_offset());
  return batch.crc_is_valid() && (!epoch || *epoch == batch.leader_epoch());
}

Task<Result<void>> LogGaps::fill(LogGap gap, OwnedBytes batches, Offset next) {
  const auto first_batch = wire::BatchView::parse(batches);
  if (!first_batch) co_return Errc::corrupt_batch;
  const Offset base_offset = first_batch->base_offset();
  const auto prepared = co_await appender_.prepare_encryption();
  if (!prepared) co_return prepared;
  const auto change = co_await state_.changes.turn();
  const auto flush = co_await state_.flushes.turn();
  if (const auto usable = state_.usable(); !usable) co_return usable;
  if (first() != gap) co_return Errc::segments_changed;
  if (state_.encryption) {
    WriteKey key;
    auto encrypted = state_.encryption->cipher()->encrypt(batches, key);
    if (!encrypted) co_return encrypted.error();
    batches = std::move(*encrypted);
  }
  const auto segment = co_await write_segment(base_offset, batches);
  if (!segment) co_return state_.failed(segment.error());
  const auto inserted = co_await insert(*segment, gap, next);
  if (!inserted) co_return state_.failed(inserted.error());
  co_return ok();
}

// The batches have a temporary name until their indexes are durable, so that a crash leaves the gap as it was.
Task<Result<std::shared_ptr<Segment>>> LogGaps::write_segment(Offset base_offset, ByteView stored) {
  const std::string path = state_.path(offset_file_name(base_offset, kLogSuffix));
  const std::string temporary = path + std::string(kCleanedSuffix);
  const auto file = co_await state_.disk.open(temporary, OpenMode::replace);
  if (!file) co_return file.error();
  FileStatus status;
  status.size_bytes = stored.size();
  status.modified_ms = state_.clock.wall_ms();
  const Segment::Place place(state_.disk, state_.directory, base_offset);
  const auto segment = Segment::existing(place, state_.config, status, status.modified_ms);
  segment->adopt_file(*file);
  const std::span<const ByteView> parts(&stored, 1);
  auto done = co_await (*file)->write(0, parts);
  if (done) done = co_await build_indexes(*segment);
  if (done) done = co_await segment->sync(true);
  if (done) done = co_await state_.disk.rename(temporary, path);
  if (done) done = co_await state_.disk.sync_directory(state_.directory);
  if (!done) co_return done.error();
  co_return segment;
}

// The producers before the segment tell where its aborted transactions began.
Task<Result<void>> LogGaps::build_indexes(Segment& segment) {
  ProducerState producers;
  auto done = co_await state_.snapshots.load_newest(producers, state_.log_start_offset, segment.base_offset(),
                                                    state_.clock.wall_ms(), state_.config.producer_id_expiration_ms);
  if (done) done = co_await replay_segments(state_.segments, producers, segment.base_offset());
  if (done) done = co_await state_.snapshots.store(segment.base_offset(), encode_producer_snapshot(producers));
  if (!done) co_return done;
  LeaderEpochs epochs;
  const RecoveryRules rules;
  const auto indexed = co_await recover_segment(segment, epochs, producers, rules);
  if (!indexed) co_return indexed.error();
  co_return co_await segment.become_inactive();
}

// An empty segment at the start of the gap has only kept the place.
Task<Result<void>> LogGaps::insert(std::shared_ptr<Segment> segment, LogGap gap, Offset next) {
  const Offset base_offset = segment->base_offset();
  const std::size_t before = state_.segments.floor(gap.begin);
  std::shared_ptr<Segment> empty;
  if (before != SegmentList::kNone && state_.segments[before]->base_offset() >= base_offset)
    empty = state_.segments.remove(before);
  state_.segments.add(std::move(segment));
  state_.positions.clear();
  const LogGap rest{next, gap.end};
  std::ranges::replace(state_.gaps, gap, rest);
  Result<void> done = ok();
  if (next == gap.end) done = co_await dismiss(rest);
  if (done && empty && empty->base_offset() != base_offset) done = co_await empty->remove_files();
  if (done) done = co_await state_.write_abort_checksums();
  co_return done;
}

Task<Result<void>> LogGaps::dismiss(LogGap gap) {
  std::erase(state_.gaps, gap);
  const std::string marker = state_.path(offset_file_name(gap.end, kGapSuffix));
  co_return co_await state_.disk.remove(marker);
}

}  // namespace muir::storage
