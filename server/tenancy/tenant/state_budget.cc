#include "server/tenancy/tenant/state_budget.h"

#include <algorithm>
#include <utility>

#include "server/config/memory_share.h"
#include "server/tenancy/tenant/tenant.h"

namespace muir::server {

std::int64_t state_bytes_max(const TenantLimits& limits) {
  constexpr std::int64_t kBytesPerPartition = std::int64_t{1} << 20;
  if (limits.state_bytes) return *limits.state_bytes;
  std::int64_t more = std::max<std::int64_t>(0, (memory_of_this_process() / 16) - kStateBytesDefaultMin);
  if (limits.stored_bytes) more = std::min(more, *limits.stored_bytes / 4);
  if (limits.partitions && *limits.partitions <= more / kBytesPerPartition)
    more = *limits.partitions * kBytesPerPartition;
  return kStateBytesDefaultMin + more;
}

bool has_room_for_state(const TenantUsage& usage, std::int64_t bytes_max, std::int64_t bytes, StateUse use) {
  // The limit can be the largest integer, so it is not multiplied.
  return (usage.state_bytes + bytes) * 100 / static_cast<std::int64_t>(use) <= bytes_max;
}

StateCharge::StateCharge(StateCharge&& other) noexcept
    : usage_(std::move(other.usage_)), bytes_(std::exchange(other.bytes_, 0)) {}

StateCharge& StateCharge::operator=(StateCharge&& other) noexcept {
  std::swap(usage_, other.usage_);
  std::swap(bytes_, other.bytes_);
  return *this;
}

bool StateCharge::try_set(const Tenant* tenant, std::size_t bytes, StateUse use) {
  if (tenant == nullptr) return true;
  if (usage_ != tenant->usage()) {
    set(0);
    usage_ = tenant->usage();
  }
  const std::int64_t more = static_cast<std::int64_t>(bytes) - bytes_;
  if (more > 0 && !has_room_for_state(*usage_, state_bytes_max(tenant->settings().limits), more, use)) return false;
  set(bytes);
  return true;
}

void StateCharge::set(std::size_t bytes) {
  const std::int64_t more = static_cast<std::int64_t>(bytes) - bytes_;
  if (!usage_ || more == 0) return;
  bytes_ += more;
  usage_->state_bytes += more;
  usage_->note_change();
}

}  // namespace muir::server
