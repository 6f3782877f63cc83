#include "storage/log/log_flusher.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <memory>
#include <utility>
#include <vector>

#include "storage/disk/descriptor_reserve.h"
#include "storage/log/files/errc.h"
#include "storage/log/segment/segment_list.h"
#include "storage/log/state/resume_points.h"

namespace muir::storage {

Task<Result<void>> LogFlusher::flush() {
  const auto flushed = co_await flush_up_to(state_.log_end_offset);
  co_return flushed;
}

// Whoever waited for its turn may find that the one before it has synced its bytes too.
Task<Result<void>> LogFlusher::flush_up_to(Offset offset) {
  const auto turn = co_await state_.flushes.turn();
  auto between_rolls = co_await state_.rolls.turn();
  const auto may = state_.usable();
  if (!may) co_return may;
  if (offset <= state_.flushed.recovery_point()) co_return ok();

  // One sync of the active segment serves everything that is in it now; what is appended meanwhile needs the next.
  const Offset end = offset > state_.segments.active()->base_offset() ? state_.log_end_offset : offset;
  state_.flushed.raise_checkpoint_max(end);
  between_rolls.release();
  const auto synced = co_await sync_segments(state_.flushed.recovery_point(), end);
  if (!synced) {
    state_.offline = true;  // Whatever the error: the kernel may have dropped what it could not write.
    co_return Errc::log_offline;
  }
  state_.flushed.flushed_up_to(end, state_.clock.wall_ms());
  co_return ok();
}

// What lies in [begin, end), with the names of segments that begin there.
Task<Result<void>> LogFlusher::sync_segments(Offset begin, Offset end) {
  std::vector<std::shared_ptr<Segment>> unsynced;
  const std::size_t floor = state_.segments.floor(begin);
  for (std::size_t i = floor == SegmentList::kNone ? 0 : floor; i < state_.segments.size(); ++i)
    if (state_.segments[i]->base_offset() < end) unsynced.push_back(state_.segments[i]);
  bool has_new_names = state_.names.has_unsynced();
  for (const auto& segment : unsynced) {
    has_new_names |= segment->base_offset() >= begin;
    // If the active segment is rolled meanwhile, the roll syncs its indexes.
    const auto synced = co_await segment->sync(segment != state_.segments.active());
    if (!synced && std::ranges::find(state_.segments, segment) != state_.segments.end()) co_return synced;
  }
  // Below the recovery point nobody asks the batches for their epochs.
  const auto epochs = co_await state_.write_epochs();
  if (!epochs) co_return epochs;
  has_new_names |= state_.names.has_unsynced() || state_.snapshots.has_unsynced();
  const auto snapshots = co_await state_.snapshots.sync();
  if (!snapshots || !has_new_names) co_return snapshots;
  const auto named = co_await state_.sync_names();
  if (!named) co_return named;
  co_return co_await state_.write_inventory();
}

bool LogFlusher::has_timed_chores() const {
  const bool flushes_by_time = state_.config.flush_ms < std::numeric_limits<std::int64_t>::max();
  return state_.trash.size() > 0 || has_chores() || ResumePoints(state_).is_worthwhile() ||
         (flushes_by_time && state_.flushed.recovery_point() < state_.log_end_offset);
}

Task<Result<void>> LogFlusher::do_chores() {
  const auto may = state_.usable();
  if (!may) co_return may;
  const std::int64_t now_ms = state_.clock.wall_ms();
  // A full disk does not wait for file.delete.delay.ms: who still reads a file finds it deleted.
  const bool removes_all = std::exchange(state_.needs_space, false);
  const auto removed =
      co_await state_.trash.remove_due(removes_all ? std::numeric_limits<std::int64_t>::max() : now_ms);
  if (!removed) co_return state_.failed(removed.error());
  const Offset due = state_.flushed.due(state_.log_end_offset, now_ms, state_.config.flush_ms);
  const auto flushed = co_await flush_up_to(due);
  if (!flushed || std::abs(now_ms - resume_point_ms_) < ResumePoints::kIntervalMs) co_return flushed;
  co_return co_await store_resume_point();
}

Task<Result<void>> LogFlusher::store_resume_point() {
  ResumePoints points(state_);
  if (!points.is_worthwhile()) co_return ok();
  auto change = co_await state_.changes.turn();
  if (!state_.usable()) co_return ok();
  resume_point_ms_ = state_.clock.wall_ms();
  const auto draft = co_await points.draft();
  const std::uint64_t truncations = state_.truncations;
  change.release();
  Result<void> done = ok();
  if (!draft) done = draft.error();
  if (done) done = co_await flush();
  if (done) {
    const auto turn = co_await state_.flushes.turn();
    if (truncations == state_.truncations && state_.usable()) done = co_await points.store(*draft);
  }
  if (done || state_.closed || is_out_of_space(done.error()) || is_out_of_descriptors(done.error())) co_return ok();
  co_return state_.failed(done.error());
}

}  // namespace muir::storage
