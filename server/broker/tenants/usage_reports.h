#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "server/broker/tenants/tenant_table.h"
#include "server/tenancy/tenant/key_statuses.h"
#include "wire/base/clock.h"

namespace muir::server {

// What this broker has found left of each deleted tenant.
using TenantFindings = std::map<std::string, UsageFigures>;

// Turns the counters of this process into the usage records of its broker.  The totals continue from those that the
// broker has stored before its restart.
// Owner: the TenantUpkeep.
class UsageReports {
 public:
  // `keys` outlives this object.
  UsageReports(NodeId self, const KeyStatuses& keys) : self_(self), keys_(keys) {}

  // Returns the records whose figures have changed.  `table` has all earlier records of this broker.  Looks only at the
  // tenants in `active` and `findings`, and at those that the last call has reported.
  TenantRecords report(const TenantTable& table, TenantNames active, const TenantFindings& findings, Instant now);

 private:
  struct Start {
    std::shared_ptr<TenantUsage> counters;
    UsageFigures figures;  // The totals when the counters were zero.
    // The counters at the last report:
    std::int64_t produced_bytes = 0;
    std::int64_t written_bytes = 0;
    std::int64_t fetched_bytes = 0;
  };

  UsageFigures figures_of(const Tenant& tenant, const UsageFigures& last, double seconds);

  const NodeId self_;
  const KeyStatuses& keys_;
  std::map<std::string, Start> starts_;
  TenantNames unsettled_;  // Their record may not have been written, or changes without any activity.
  Instant reported_at_{};
};

}  // namespace muir::server
