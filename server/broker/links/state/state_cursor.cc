#include "server/broker/links/state/state_cursor.h"

#include <algorithm>
#include <utility>

namespace muir::server {

StateCursor::StateCursor(FollowedTopic topic, StateTable::Part& part, std::uint32_t scope)
    : topic_(topic), part_(part), position_(part.position.value_or(StatePosition())) {
  if (std::exchange(position_.scope, scope) != scope) restart(0);
}

void StateCursor::begin_pass(std::int32_t leader_epoch, std::int64_t end) {
  if (std::exchange(leader_epoch_, leader_epoch) != leader_epoch) distrust();
  target_ = end;
  has_high_watermark_ = false;
}

void StateCursor::set_high_watermark(std::int64_t high_watermark) {
  if (!std::exchange(has_high_watermark_, true)) target_ = std::max(target_, high_watermark);
}

void StateCursor::restart(std::int64_t log_start_offset) {
  position_ = {.scope = position_.scope, .next_offset = log_start_offset};
  rebuilt_ = std::make_unique<StateSection>(topic_);
  is_verified_ = true;
  has_high_watermark_ = false;
}

Task<bool> StateCursor::take(StateBatch& batch, TurnBudget& budget) {
  if (!is_verified_) {
    const bool is_same = batch.end_offset == position_.next_offset && batch.identity == position_.last_batch;
    is_verified_ = true;
    if (!is_same) restart(0);
    co_return is_same;
  }
  if (batch.end_offset <= position_.next_offset) co_return true;
  // Compaction has overtaken the cursor.  The missing records may be tombstones or markers, after delete.retention.ms.
  if (!rebuilt_ && !batch.follows(position_.next_offset)) {
    restart(0);
    co_return false;
  }
  StateSection& section = rebuilt_ ? *rebuilt_ : part_.section;
  co_await apply_state_batch(batch, section, budget);
  position_.next_offset = batch.end_offset;
  position_.last_batch = batch.identity;
  if (!rebuilt_) part_.position = position_;
  co_return true;
}

Task<void> StateCursor::finish() {
  if (!rebuilt_ || !is_done()) co_return;
  co_await part_.section.replace_by(*rebuilt_);
  rebuilt_.reset();
  part_.position = position_;
}

}  // namespace muir::server
