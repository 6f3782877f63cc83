#include "server/tenancy/quota/tenant_scheduler.h"

#include <utility>

namespace muir::server {

void TenantShare::fired() { scheduler_.remove_if_unused(*this); }

std::shared_ptr<TenantShare> TenantScheduler::share_of(const std::shared_ptr<TenantBudget>& budget) {
  std::shared_ptr<TenantShare>& share = shares_[budget.get()];
  if (share != nullptr) return share;
  share = std::make_shared<TenantShare>(*this, budget, seed_++);
  note_idle(*share, shard_.clock().now());
  return share;
}

void TenantScheduler::note_idle(TenantShare& share, Instant now) {
  share.idle_since_ = now;
  shard_.timers().arm(share, now + kIdleKept);
}

// A share with idle connections needs no timer: each of them uses the meter when it closes.
void TenantScheduler::remove_if_unused(TenantShare& share) {
  const auto at = shares_.find(&share.budget());
  if (at->second.use_count() > 1) return;
  const Instant now = shard_.clock().now();
  if (share.budget().may_be_dropped(now - share.idle_since_, now)) {
    shares_.erase(at);
  } else {
    shard_.timers().arm(share, now + kIdleKept);
  }
}

void TenantScheduler::activate(TenantShare& share) {
  share.is_active_ = true;
  share.weight = share.budget().weight;
  active_.push_back(share.shared_from_this());
  if (!is_armed()) shard_.timers().arm(*this, shard_.clock().now() + kPeriod);
}

bool TenantScheduler::is_saturated(Instant now) {
  const std::chrono::nanoseconds busy = busy_time_();
  const auto elapsed = now - std::exchange(measured_at_, now);
  return busy - std::exchange(busy_then_, busy) >= elapsed / 100 * kSaturatedPercent;
}

// Ends a period.
void TenantScheduler::fired() {
  const Instant now = shard_.clock().now();
  for (const auto& share : active_) {
    // The turns miss the time for reading and sending, and the work on other shards.  The meter has all of it.
    const auto missed = share->meter_.end_period(now) - std::exchange(share->in_turns_, {});
    if (is_contended_) order_.charge(*share, missed);
    share->is_active_ = share->is_waiting();
    if (!share->is_active_) note_idle(*share, now);
    if (share->is_waiting() && now - share->waiting_since_ >= kStarvedAfter) order_.forgive(*share);
    const TenantShare* const before = std::exchange(last_user_, share.get());
    if (before != nullptr && before != share.get()) is_shared_until_ = now + kUserKept;
  }
  std::erase_if(active_, [](const auto& share) { return !share->is_active_; });
  is_contended_ = now < is_shared_until_ && is_saturated(now);
  if (is_contended_ || !active_.empty()) shard_.timers().arm(*this, now + kPeriod);
}

Task<void> TenantScheduler::wait_for_turn(TenantShare& share) {
  // A connection goes on with the requests that it has read, so that their responses are still sent together.
  if (in_turn_ == &share && has_time_left()) co_return;
  if (!share.is_active_) activate(share);
  if (share.requests_.empty()) share.waiting_since_ = shard_.clock().now();
  Completion<bool> turn;
  share.requests_.push_back(&turn);
  if (in_turn_ != &share) order_.add(share);
  shard_.at_turn_end(*this);
  co_await turn;
}

// Serves one tenant.  The loop then reads from the sockets again, so the next choice includes the newest requests.
void TenantScheduler::turn_ended() {
  if (order_.is_empty()) return;
  auto& share = static_cast<TenantShare&>(order_.take_next());  // `active_` keeps it alive.
  const Instant began = shard_.clock().now();
  in_turn_ = &share;
  turn_ends_ = began + kTurnMax;
  do {
    Completion<bool>* const request = share.requests_.front();
    share.requests_.pop_front();
    request->complete(true);
    CpuAccount::leave();
  } while (!share.requests_.empty() && has_time_left());
  in_turn_ = nullptr;
  share.waiting_since_ = shard_.clock().now();
  share.in_turns_ += share.waiting_since_ - began;
  order_.charge(share, share.waiting_since_ - began);
  if (!share.requests_.empty()) order_.add(share);
  if (!order_.is_empty()) shard_.at_turn_end(*this);
}

}  // namespace muir::server
