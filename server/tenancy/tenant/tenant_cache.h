#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/runtime/shard.h"
#include "server/tenancy/tenant/tenant_set.h"

namespace muir::server {

// The newest tenants of each shard, and the listeners whose clients belong to tenants.  A shard reads and replaces only
// its own entry.
class TenantCache {
 public:
  // `listeners` are in upper case.
  TenantCache(std::size_t shards, std::vector<std::string> listeners, std::chrono::milliseconds usage_interval = {})
      : listeners_(std::move(listeners)), usage_interval_(usage_interval), sets_(shards) {}

  std::chrono::milliseconds usage_interval() const { return usage_interval_; }
  // Returns for how long the report of a broker may still include what another one has taken over from it.  The new
  // owner counts it only after this time.
  std::chrono::milliseconds hand_over_time() const { return 2 * usage_interval_ + std::chrono::seconds(10); }

  // Asks for a measurement of the logs before the next usage report.  Any thread may call both.
  void ask_for_measurement() const { wants_measurement_ = true; }
  bool take_wish_for_measurement() const { return wants_measurement_.exchange(false); }

  bool has_listener(std::string_view name) const { return std::ranges::find(listeners_, name) != listeners_.end(); }

  // Both functions run on the shard that owns the entry.  There is no set until the tenants are loaded.
  const TenantSet* current() const { return sets_[Shard::current()->id().value].get(); }
  void publish(std::shared_ptr<const TenantSet> set) { sets_[Shard::current()->id().value] = std::move(set); }

 private:
  const std::vector<std::string> listeners_;
  const std::chrono::milliseconds usage_interval_;
  std::vector<std::shared_ptr<const TenantSet>> sets_;
  mutable std::atomic<bool> wants_measurement_{false};
};

}  // namespace muir::server
