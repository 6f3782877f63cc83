#include "storage/log/log_retention.h"

#include <algorithm>

#include "storage/log/deletable_segments.h"
#include "storage/log/errc.h"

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
  raise_log_start_offset(offset);
  state_.epochs.truncate_from_start(offset);
  const auto written = co_await state_.write_epochs();
  if (!written) co_return written.error();
  co_return moved;
}

DeletableSegments LogRetention::deletable() const {
  return {state_.segments, state_.config, {state_.log_start_offset, state_.high_watermark, state_.log_end_offset}};
}

Task<Result<std::size_t>> LogRetention::delete_old_segments() {
  const auto turn = co_await state_.changes.turn();
  const auto may = state_.usable();
  if (!may) co_return may.error();
  const auto passed = co_await delete_oldest(deletable().below_log_start());
  if (!passed) co_return state_.failed(passed.error());
  if (!state_.config.cleanup_delete) co_return *passed;
  const auto excess = co_await delete_oldest(deletable().by_size());
  if (!excess) co_return state_.failed(excess.error());
  const auto count = co_await count_expired();
  if (!count) co_return count.error();
  const auto expired = co_await delete_oldest(*count);
  if (!expired) co_return state_.failed(expired.error());
  co_return *passed + *excess + *expired;
}

Task<Result<std::size_t>> LogRetention::count_expired() {
  if (deletable().by_time(state_.clock.wall_ms()) == 0) co_return std::size_t{0};
  const auto checked = co_await reader_.check_max_timestamps();  // A damaged index makes no record old.
  if (!checked) co_return checked.error();
  co_return deletable().by_time(state_.clock.wall_ms());
}

Task<Result<std::size_t>> LogRetention::delete_oldest(std::size_t count) {
  if (count == 0) co_return count;
  if (count == state_.segments.size()) {
    const auto rolled = co_await appender_.roll_to(state_.log_end_offset);
    if (!rolled && rolled.error() != Errc::disk_full) co_return rolled.error();
    if (!rolled) --count;  // What goes may make room for the rest, next time.
  }
  raise_log_start_offset(state_.segments[count]->base_offset());
  for (std::size_t i = 0; i < count; ++i) {
    const auto dropped = state_.segments.remove(0);
    const auto discarded = co_await state_.discard(dropped);
    if (!discarded) co_return discarded.error();
  }
  state_.epochs.truncate_from_start(state_.log_start_offset);
  const auto written = co_await state_.write_epochs();
  if (!written) co_return written.error();
  co_return count;
}

}  // namespace muir::storage
