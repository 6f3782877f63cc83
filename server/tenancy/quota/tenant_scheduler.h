#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <unordered_map>
#include <vector>

#include "server/runtime/shard.h"
#include "server/tenancy/quota/fair_order.h"
#include "server/tenancy/quota/tenant_meter.h"
#include "wire/base/task.h"

namespace muir::server {

class TenantScheduler;

// One tenant on one shard: its meter, and its requests that wait for their turn.
// Owner: the shard's TenantScheduler, and the tenant's connections on that shard.
class TenantShare final : private FairOrder::Member, private Timer, public std::enable_shared_from_this<TenantShare> {
 public:
  TenantShare(TenantScheduler& scheduler, std::shared_ptr<TenantBudget> budget, std::uint32_t seed)
      : scheduler_(scheduler), meter_(std::move(budget), seed) {}

  TenantScheduler& scheduler() const { return scheduler_; }
  TenantBudget& budget() const { return *meter_.budget(); }

  // Returns the meter, and makes sure that its counts are published at the end of the period.
  TenantMeter& meter();

 private:
  friend class TenantScheduler;

  void fired() override;  // It has been idle for TenantScheduler::kIdleKept.

  TenantScheduler& scheduler_;
  TenantMeter meter_;
  bool is_active_ = false;                 // It is in the scheduler's list for this period.
  std::list<Completion<bool>*> requests_;  // Oldest first; at most one for each connection.
  Instant waiting_since_{};                // Its last turn, or the arrival of the first of `requests_`.
  Instant idle_since_{};                   // The end of its last period.
  std::chrono::nanoseconds in_turns_{0};   // The length of its turns in this period.
};

// Shares the time of one shard between tenants, and publishes their usage (ADR 113).  The shard is contended while it
// hardly sleeps and more than one tenant uses it.  Only then do requests wait: each loop turn serves those of one
// tenant for kTurnMax, in a FairOrder.  The loop never sleeps while a request waits.
// Owner: the ClientQuotaManager; used on its shard.
class TenantScheduler final : private Timer, private TurnEnd {
 public:
  static constexpr std::chrono::milliseconds kPeriod{10};
  static constexpr std::chrono::microseconds kTurnMax{100};
  static constexpr int kSaturatedPercent = 80;
  // A tenant counts as a user of the shard for this long after its last request.
  static constexpr std::chrono::seconds kUserKept{1};
  // A tenant that has had no turn for this long gets one, whatever its weight.
  static constexpr std::chrono::seconds kStarvedAfter{1};
  // A tenant without connections is removed after this time, unless that would cancel a debt.
  static constexpr std::chrono::seconds kIdleKept{60};

  using BusyTime = std::function<std::chrono::nanoseconds()>;  // See thread_busy_time().

  TenantScheduler(Shard& shard, BusyTime busy_time, std::uint32_t seed)
      : shard_(shard), busy_time_(std::move(busy_time)), seed_(seed) {}

  // Returns the part of the tenant that has this budget.
  std::shared_ptr<TenantShare> share_of(const std::shared_ptr<TenantBudget>& budget);

  bool is_contended() const { return is_contended_; }

  // Returns when the tenant may begin one request.  `share` outlives the call.
  Task<void> wait_for_turn(TenantShare& share);

 private:
  friend class TenantShare;

  void activate(TenantShare& share);
  void note_idle(TenantShare& share, Instant now);
  void remove_if_unused(TenantShare& share);
  void fired() override;
  void turn_ended() override;
  bool is_saturated(Instant now);
  bool has_time_left() const { return shard_.clock().now() < turn_ends_; }

  Shard& shard_;
  const BusyTime busy_time_;
  std::uint32_t seed_;
  bool is_contended_ = false;
  std::unordered_map<const TenantBudget*, std::shared_ptr<TenantShare>> shares_;
  std::vector<std::shared_ptr<TenantShare>> active_;  // The shares that were used in this period.
  FairOrder order_;
  const TenantShare* in_turn_ = nullptr;
  Instant turn_ends_{};
  const TenantShare* last_user_ = nullptr;  // Only compared.
  Instant is_shared_until_{};
  Instant measured_at_{};
  std::chrono::nanoseconds busy_then_{0};
};

inline TenantMeter& TenantShare::meter() {
  if (!is_active_) scheduler_.activate(*this);
  return meter_;
}

}  // namespace muir::server
