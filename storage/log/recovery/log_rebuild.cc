#include "storage/log/recovery/log_rebuild.h"

#include <algorithm>

#include "storage/log/files/errc.h"
#include "storage/log/files/file_names.h"
#include "storage/log/recovery/producer_replay.h"
#include "storage/log/recovery/segment_recovery.h"
#include "storage/log/recovery/synced_damage.h"

namespace muir::storage {
namespace {

// If no replica has these records, a person may still find some in the copy.
Task<Result<void>> keep_damaged_bytes(LogState& log, FilePtr from, std::uint32_t begin, std::uint32_t end,
                                      Offset gap_end) {
  const std::string path = log.path(offset_file_name(gap_end, kDamagedSuffix));
  const auto to = co_await log.disk.open(path, OpenMode::replace);
  Result<void> copied = to ? ok() : to.error();
  if (copied) copied = co_await copy_bytes(from, begin, end, *to);
  if (is_damage(copied.error())) co_return ok();  // The file has become shorter.
  if (copied || !is_out_of_space(copied.error())) co_return copied;
  co_return co_await log.disk.remove(path);
}

}  // namespace

Offset LogRebuild::end_offset_of(std::size_t index) const {
  return index + 1 < log_.segments.size() ? log_.end_offset_of(index) : end_offset_;
}

Task<Result<void>> LogRebuild::load_producers(ProducerState& producers, std::size_t index) const {
  const Offset base_offset = log_.segments[index]->base_offset();
  return log_.snapshots.load_newest(producers, base_offset + -1, base_offset, log_.clock.wall_ms(),
                                    log_.config.producer_id_expiration_ms);
}

Task<Result<bool>> LogRebuild::has_snapshot_before(std::size_t index) const {
  const Offset base_offset = log_.segments[index]->base_offset();
  if ((index == 0 && !log_.config.is_tiered) || base_offset <= log_.log_start_offset) co_return true;
  ProducerState producers;
  const auto loaded = co_await load_producers(producers, index);
  if (!loaded) co_return loaded.error();
  co_return producers.end_offset() == base_offset;
}

// A snapshot vouches for the indexes up to the next one, so the last is stored first.
Task<Result<Offset>> LogRebuild::around(Offset offset) {
  std::size_t first = log_.segments.floor(std::max(offset, log_.segments.first()->base_offset()));
  const Offset wanted_end = end_offset_of(first);
  auto has_snapshot = co_await has_snapshot_before(first);
  while (has_snapshot && !*has_snapshot && first > 0) has_snapshot = co_await has_snapshot_before(--first);
  if (!has_snapshot) co_return has_snapshot.error();
  auto done = co_await load_producers(producers_, first);
  if (done) done = co_await rebuild(first);
  std::map<Offset, OwnedBytes, std::greater<>> snapshots;
  bool has_passed_gap = !*has_snapshot;
  std::size_t next = first + 1;
  for (; done && next < log_.segments.size(); ++next) {
    const Offset base_offset = log_.segments[next]->base_offset();
    has_passed_gap |= std::ranges::count(log_.gaps, base_offset, &LogGap::end) > 0;
    if (wanted_end <= base_offset) {
      has_snapshot = co_await has_snapshot_before(next);
      if (!has_snapshot) co_return has_snapshot.error();
      // The segments after a gap are rebuilt when it is filled.
      if (*has_snapshot || std::ranges::count(log_.gaps, base_offset, &LogGap::end) > 0) break;
    }
    if (!has_passed_gap) snapshots[base_offset] = encode_producer_snapshot(producers_);
    done = co_await rebuild(next);
  }
  for (auto& snapshot : snapshots)
    if (done) done = co_await log_.snapshots.store(snapshot.first, std::move(snapshot.second));
  if (!done) co_return done.error();
  co_return end_offset_of(next - 1);
}

Task<Result<void>> LogRebuild::rebuild(std::size_t index) {
  const auto segment = log_.segments[index];
  RecoveryRules rules{.skips_end = log_.mark.skips_end()};
  if (segment != log_.segments.active()) rules.next_base_offset = end_offset_of(index);
  LeaderEpochs epochs;
  producers_.set_end_offset(segment->base_offset());
  const auto recovered = co_await recover_segment(*segment, epochs, producers_, rules);
  if (!recovered && !is_damage(recovered.error())) co_return recovered.error();
  Result<void> done = ok();
  if (!recovered) done = co_await split_at_damage(index, producers_.end_offset());
  if (!done) co_return done;
  segment->forget_verified();  // Only readers check the leader epochs.
  if (segment == log_.segments.active()) co_return co_await segment->open_for_append();
  for (LogGap& gap : log_.gaps)
    if (gap.end == end_offset_of(index)) gap.begin = producers_.end_offset();
  done = co_await segment->become_inactive();
  if (done) done = co_await segment->sync(true);
  co_return done;
}

// After a crash in between, the overlap of the two segments makes the next start finish the work.
Task<Result<void>> LogRebuild::split_at_damage(std::size_t index, Offset begin) {
  const auto segment = log_.segments[index];
  const bool is_last = segment == log_.segments.active();
  const std::uint32_t position = segment->damaged_at();
  const auto file = co_await segment->file();
  if (!file) co_return file.error();
  LogGap gap{begin, end_offset_of(index)};
  const auto damage = co_await find_end_of_damage(*file, position, segment->size_bytes(), begin,
                                                  gap.end + (is_last ? 0 : -1), log_.mark.skips_end());
  if (!damage) co_return damage.error();
  if (*damage) gap.end = (*damage)->next.header.base_offset;
  Result<void> done = ok();
  if (gap.begin < gap.end) {
    const std::uint32_t intact = *damage ? (*damage)->next.position : segment->size_bytes();
    done = co_await add_gap(gap);
    if (done) done = co_await keep_damaged_bytes(log_, *file, position, intact, gap.end);
    if (done && (*damage || is_last)) done = co_await copy_to_new_segment(*segment, intact, gap.end);
  }
  if (done) done = co_await segment->end_rebuild(position);
  co_return done;
}

Task<Result<void>> LogRebuild::add_gap(LogGap gap) {
  std::erase_if(log_.gaps, [&gap](const LogGap& known) { return known.end == gap.end; });
  log_.gaps.insert(std::ranges::upper_bound(log_.gaps, gap.end, {}, &LogGap::end), gap);
  const std::string marker = log_.path(offset_file_name(gap.end, kGapSuffix));
  const auto marked = co_await log_.disk.open(marker, OpenMode::create);
  if (!marked) co_return is_out_of_space(marked.error()) ? ok() : marked.error();
  co_return co_await log_.disk.sync_directory(log_.directory);
}

Task<Result<void>> LogRebuild::copy_to_new_segment(Segment& source, std::uint32_t position, Offset base_offset) {
  const std::string path = log_.path(offset_file_name(base_offset, kLogSuffix));
  const std::string temporary = path + std::string(kCleanedSuffix);
  const auto from = co_await source.file();
  if (!from) co_return from.error();
  const auto to = co_await log_.disk.open(temporary, OpenMode::replace);
  if (!to) co_return to.error();
  FileStatus status;
  status.size_bytes = source.size_bytes() - position;
  status.modified_ms = log_.clock.wall_ms();
  auto done = co_await copy_bytes(*from, position, source.size_bytes(), *to);
  if (done) done = co_await log_.disk.rename(temporary, path);
  if (done) done = co_await log_.disk.sync_directory(log_.directory);
  if (!done) co_return done;
  const Segment::Place place(log_.disk, log_.directory, base_offset);
  const auto segment = Segment::existing(place, log_.config, status, status.modified_ms);
  segment->begin_rebuild();
  log_.segments.add(segment);
  co_return co_await segment->open_for_append();
}

Task<Result<void>> replay_producers(LogState& log, ProducerState& producers) {
  ResumePoints points(log);
  ProducerReplay replay{log.segments,
                        producers,
                        log.snapshots,
                        log.log_start_offset,
                        log.log_end_offset,
                        log.clock.wall_ms(),
                        log.config.producer_id_expiration_ms,
                        log.fills_gaps,
                        &points};
  const auto replayed = co_await replay.run();
  if (replayed || !log.fills_gaps || !is_damage(replayed.error())) co_return replayed;
  LogRebuild rebuild(log, log.log_end_offset);
  const auto rebuilt = co_await rebuild.around(log.log_end_offset);
  if (!rebuilt) co_return rebuilt.error();
  producers.clear(kNoOffset);
  replay.fails_at_damage = false;
  co_return co_await replay.run();
}

}  // namespace muir::storage
