#include "server/broker/tenants/idle_producers.h"

#include <algorithm>
#include <cmath>

#include "server/tenancy/tenant/tenant_usage.h"

namespace muir::server {
namespace {

constexpr double kIdleRangesPerDoubling = 8;
constexpr auto kIdleMinMs = static_cast<double>(IdleProducers::kIdleMin.count());

std::int64_t start_of_idle_range(std::size_t index) {
  return static_cast<std::int64_t>(kIdleMinMs * std::exp2(static_cast<double>(index) / kIdleRangesPerDoubling));
}

}  // namespace

void IdleProducers::add(std::int64_t idle_ms) {
  if (idle_ms < kIdleMin.count()) return;
  const double index = kIdleRangesPerDoubling * std::log2(static_cast<double>(idle_ms) / kIdleMinMs);
  ++counts_[std::min(static_cast<std::size_t>(index), counts_.size() - 1)];
}

// Returns the best that there is if they do not free enough.
std::optional<std::int64_t> IdleProducers::idle_ms_that_frees(std::int64_t bytes,
                                                              std::chrono::milliseconds idle_min) const {
  std::optional<std::int64_t> idle_ms;
  for (std::size_t end = counts_.size(); bytes > 0 && end > 0; --end) {
    const std::size_t i = end - 1;
    if (start_of_idle_range(i) < idle_min.count()) break;
    if (counts_[i] > 0) idle_ms = start_of_idle_range(i);
    bytes -= counts_[i] * TenantUsage::kProducerBytes;
  }
  return idle_ms;
}

// The last eighth is not worth the risk that a repeated batch is stored twice.
std::optional<std::int64_t> IdleProducers::idle_ms_to_remove(const StateLevel& level) const {
  if (!level.is_half_full()) return std::nullopt;
  const auto harmless = idle_ms_that_frees(level.used - (level.limit / 5 * 2), kLongIdle);
  if (!level.is_nearly_full()) return harmless;
  const std::int64_t bytes = std::min(level.used - (level.limit / 4 * 3), level.of_producers - (level.limit / 8));
  const auto needed = idle_ms_that_frees(bytes, kIdleMin);
  return needed && (!harmless || *needed < *harmless) ? needed : harmless;
}

}  // namespace muir::server
