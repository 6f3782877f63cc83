#include "server/coordinator/host/state_account.h"

#include <algorithm>

#include "server/tenancy/tenant/tenant.h"

namespace muir::server {
namespace {

// Room for rebalances and transactions of a tenant that is far above a lowered limit.
constexpr std::int64_t kGrantedExtraBytes = 64 << 10;
// A group or transactional id is small while it has at most this fraction of the limit.
constexpr std::int64_t kSmallStateDivisor = 16;

// A tenant may write its limit at once, and again in each such period.
constexpr double kWritePeriodSeconds = 32;
constexpr double kWriteDelaySecondsMax = 1;

// The same for tombstones, with a multiple of the limit.  The period is the default of delete.retention.ms.
constexpr double kTombstoneLimits = 4;
constexpr double kTombstonePeriodSeconds = 86'400;

double write_burst_of(std::int64_t bytes_max) {
  return static_cast<double>(std::max(bytes_max, kStateBytesDefaultMin));
}

}  // namespace

void StateAccount::follow(const Tenant* tenant, std::int64_t replicas) {
  if (tenant == nullptr || tenant->usage() != usage_) {
    report({});
    usage_ = tenant != nullptr ? tenant->usage() : nullptr;
  }
  if (tenant == nullptr) return;
  const std::int64_t bytes_max = state_bytes_here(tenant->settings().limits);
  if (bytes_max != bytes_max_ && !is_empty()) grant_total();
  bytes_max_ = bytes_max;
  report({total_.memory, total_.disk * replicas});
}

void StateAccount::grant_total() { granted_bytes_ = total_.memory + kGrantedExtraBytes; }

void StateAccount::report(RecordCost total) {
  if (!usage_ || (total.memory == reported_.memory && total.disk == reported_.disk)) return;
  usage_->state_bytes += total.memory - reported_.memory;
  usage_->internal_bytes += total.disk - reported_.disk;
  usage_->note_change();
  reported_ = total;
}

void StateAccount::add(RecordCost change) {
  total_.memory += change.memory;
  total_.disk += change.disk;
}

bool StateAccount::has_room(std::int64_t bytes, std::int64_t own_bytes, bool is_new) const {
  if (!usage_ || bytes <= 0) return true;
  if (is_new) return has_room_for_state(*usage_, bytes_max_, bytes, StateUse::creation);
  if (total_.memory + bytes <= granted_bytes_) return true;
  const bool is_small = own_bytes + bytes <= bytes_max_ / kSmallStateDivisor;
  return has_room_for_state(*usage_, bytes_max_, bytes, is_small ? StateUse::small_growth : StateUse::growth);
}

bool StateAccount::is_nearly_full() const {
  return usage_ && usage_->state_bytes - usage_->producer_bytes > bytes_max_ / 10 * 9;
}

// These two return the recent bytes as a multiple of the burst.
double StateAccount::add_writes(std::int64_t bytes, Instant now) const {
  if (!usage_) return 0;
  const double burst = write_burst_of(bytes_max_);
  return usage_->recent_state_writes.add(static_cast<double>(bytes), burst / kWritePeriodSeconds, now) / burst;
}

double StateAccount::add_tombstones(std::int64_t bytes, Instant now) const {
  if (!usage_) return 0;
  const double burst = kTombstoneLimits * write_burst_of(bytes_max_);
  return usage_->recent_tombstones.add(static_cast<double>(bytes), burst / kTombstonePeriodSeconds, now) / burst;
}

void StateAccount::note_write(std::int64_t bytes, bool is_tombstone, Instant now) {
  if (is_tombstone) {
    add_tombstones(bytes, now);
  } else {
    add_writes(bytes, now);
  }
}

std::chrono::milliseconds StateAccount::write_delay(Instant now) const {
  const double seconds = std::clamp((add_writes(0, now) - 1) * kWritePeriodSeconds, 0.0, kWriteDelaySecondsMax);
  return std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::duration<double>(seconds));
}

bool StateAccount::may_write(Instant now) const { return add_writes(0, now) < 2; }

bool StateAccount::may_add_keys(bool is_new, Instant now) const { return add_tombstones(0, now) < (is_new ? 1 : 2); }

}  // namespace muir::server
