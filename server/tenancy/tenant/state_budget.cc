#include "server/tenancy/tenant/state_budget.h"

#include <algorithm>
#include <utility>

#include "server/config/machine/memory_share.h"
#include "server/tenancy/tenant/tenant.h"

namespace muir::server {
namespace {

// The limit can be the largest integer, so it is not multiplied.
bool is_within_state_limit(std::int64_t bytes, std::int64_t bytes_max, StateUse use) {
  return bytes * 100 / static_cast<std::int64_t>(use) <= bytes_max;
}

}  // namespace

std::int64_t state_bytes_max(const TenantLimits& limits) {
  constexpr std::int64_t kBytesPerPartition = std::int64_t{1} << 20;
  if (limits.state_bytes) return *limits.state_bytes;
  std::int64_t more = std::max<std::int64_t>(0, (memory_of_this_process() / 16) - kStateBytesDefaultMin);
  if (limits.stored_bytes) more = std::min(more, *limits.stored_bytes / 4);
  if (limits.partitions && *limits.partitions <= more / kBytesPerPartition)
    more = *limits.partitions * kBytesPerPartition;
  return kStateBytesDefaultMin + more;
}

std::int64_t state_bytes_here(const TenantLimits& limits) { return *limits.on_this_broker(state_bytes_max(limits)); }

bool has_room_for_state(const TenantUsage& usage, std::int64_t bytes_max, std::int64_t bytes, StateUse use) {
  const std::int64_t uncounted = std::max<std::int64_t>(0, usage.producer_bytes - (bytes_max / 4 * 3));
  return is_within_state_limit(usage.state_bytes - uncounted + bytes, bytes_max, use);
}

bool has_room_for_producers(const Tenant& tenant, std::size_t count, StateUse use) {
  const TenantUsage& usage = *tenant.usage();
  const std::int64_t bytes_max = state_bytes_here(tenant.settings().limits);
  const std::int64_t more = static_cast<std::int64_t>(count) * TenantUsage::kProducerBytes;
  return usage.producer_bytes + more <= bytes_max / 4 ||
         is_within_state_limit(usage.state_bytes + more, bytes_max, use);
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
  if (more > 0 && !has_room_for_state(*usage_, state_bytes_here(tenant->settings().limits), more, use)) return false;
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
