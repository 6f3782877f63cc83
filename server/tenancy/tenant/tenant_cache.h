#pragma once

#include <algorithm>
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
  TenantCache(std::size_t shards, std::vector<std::string> listeners)
      : listeners_(std::move(listeners)), sets_(shards) {}

  bool has_listener(std::string_view name) const { return std::ranges::find(listeners_, name) != listeners_.end(); }

  // Both functions run on the shard that owns the entry.  There is no set until the tenants are loaded.
  const TenantSet* current() const { return sets_[Shard::current()->id().value].get(); }
  void publish(std::shared_ptr<const TenantSet> set) { sets_[Shard::current()->id().value] = std::move(set); }

 private:
  const std::vector<std::string> listeners_;
  std::vector<std::shared_ptr<const TenantSet>> sets_;
};

}  // namespace muir::server
