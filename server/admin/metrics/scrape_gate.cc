#include "server/admin/metrics/scrape_gate.h"

#include <algorithm>

namespace muir::server {

void ScrapeGate::set_open(bool is_open) {
  std::unique_lock lock(mutex_);
  is_open_ = is_open;
  if (!is_open) ended_.wait(lock, [this] { return running_ == 0; });
}

TenantScrape ScrapeGate::begin(const std::string& tenant, Instant now) {
  const std::lock_guard lock(mutex_);
  if (!is_open_) return TenantScrape::unavailable;
  if (uses_.size() > 2 * size_after_sweep_) {
    std::erase_if(uses_, [now](const auto& entry) { return entry.second.running == 0 && entry.second.paid <= now; });
    size_after_sweep_ = uses_.size();
  }
  Use& use = uses_[tenant];
  if (use.running == kRunningMax || use.paid >= now + kBurst) return TenantScrape::too_frequent;
  use.paid = std::max(use.paid, now) + kInterval;
  ++use.running;
  ++running_;
  return TenantScrape::written;
}

void ScrapeGate::end(const std::string& tenant, std::chrono::nanoseconds cpu_time) {
  const std::lock_guard lock(mutex_);
  Use& use = uses_.at(tenant);
  use.paid += kPausePerCpuTime * cpu_time;
  --use.running;
  --running_;
  ended_.notify_all();
}

}  // namespace muir::server
