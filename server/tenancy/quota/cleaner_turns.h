#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "wire/base/clock.h"

namespace muir::server {

class Tenant;
class TenantCache;

// Shares the log cleaner between tenants.  They take turns, one log each, and the operator's logs count as those of one
// more tenant.  A tenant with max.cpu.percent pauses after a round, so that its compaction stays within that part of a
// thread.  The time is not taken from the limit of its requests, which one large log would stop for minutes.
// Owner: the LogCleaner; used on its shard.  Topics have their stored names.
class CleanerTurns {
 public:
  // Without this call all logs have the same place.  `tenants` lives until the cleaner has stopped.
  void serve_tenants(const TenantCache& tenants) { tenants_ = &tenants; }

  // Returns the name of a topic's tenant, which is empty for the operator.
  std::string tenant_of(std::string_view topic) const;

  // Returns the place of a topic's logs in the order, the lowest first, or nothing while its tenant pauses.
  std::optional<Instant> place_of(std::string_view topic, Instant now) const;

  // Counts the CPU time of a step that has just ended, and adds it to the usage of the topic's tenant.
  void count(std::string_view topic, std::chrono::nanoseconds time, Instant now);

  // Removes the places of tenants that do not pause.  Call it when no log is waiting.
  void reset_order(Instant now);

 private:
  std::shared_ptr<const Tenant> owner_of(std::string_view topic) const;

  const TenantCache* tenants_ = nullptr;
  std::map<std::string, Instant> next_turns_;  // By the name of the tenant; the operator has an empty one.
};

}  // namespace muir::server
