#include "server/broker/links/state/state_cursor.h"

#include <algorithm>
#include <utility>

#include "server/coordinator/group/group_record.h"
#include "server/coordinator/machine/record_coding.h"

namespace muir::server {

StateCursor::StateCursor(FollowedTopic topic, StateTable::Part& part, std::uint32_t scope, bool keeps_offsets)
    : keeps_offsets_(keeps_offsets), topic_(topic), part_(part), position_(part.position.value_or(StatePosition())) {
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
  for (const StateChange& change : batch.changes) {
    if (rebuilt_ && keeps_offsets_ && !change.entry && part_.section.entries().contains(change.key))
      deleted_.insert(change.key);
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
  if (keeps_offsets_ && part_.position && part_.position->scope == position_.scope) co_await keep_newer_offsets();
  deleted_.clear();
  co_await part_.section.replace_by(*rebuilt_);
  rebuilt_.reset();
  part_.position = position_;
}

Task<void> StateCursor::keep_newer_offsets() {
  const auto time_of = [](const StateEntry& entry) {
    const auto offset = decode_value<wire::OffsetCommitValue>(as_bytes(entry.value));
    return offset ? (*offset)->commit_timestamp : 0;
  };
  TurnBudget budget;
  for (const auto& [key, old] : part_.section.entries()) {
    if (budget.is_spent(1)) co_await budget.next();
    if (EntryKey::of(key).type != EntryKey::kOffset || old.value.empty()) continue;
    const auto found = rebuilt_->entries().find(key);
    if (found == rebuilt_->entries().end() ? !deleted_.contains(key) : time_of(found->second) < time_of(old))
      rebuilt_->set(key, old);
  }
}

}  // namespace muir::server
