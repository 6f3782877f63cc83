#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "server/broker/tenants/tenant_table.h"
#include "server/replica/partitions/hosted_replicas.h"

namespace muir::server {

using SweepMarks = std::map<std::string, std::int64_t>;  // By tenant.

using StoredBytes = std::map<std::string, std::int64_t, std::less<>>;  // By tenant.

// Returns the sizes of the logs that each tenant has on this broker.
Task<StoredBytes> measure_stored_bytes(HostedReplicas& replicas, std::shared_ptr<const TenantSet> tenants);

// Turns the counters of this process into the usage records of its broker.  The totals continue from those that the
// broker has stored before its restart.
// Pure.  Owner: the TenantUpkeep.
class UsageReports {
 public:
  explicit UsageReports(NodeId self) : self_(self) {}

  // Returns the records whose figures have changed.  `table` has all earlier records of this broker.  `swept` are the
  // deleted tenants of which this broker has no groups and transactional ids.
  TenantRecords report(const TenantTable& table, const MetadataImage& cluster, const StoredBytes& stored,
                       const SweepMarks& swept);

 private:
  struct Start {
    std::shared_ptr<TenantUsage> counters;
    UsageFigures figures;  // The totals when the counters were zero.
  };

  const NodeId self_;
  std::map<std::string, Start> starts_;
};

}  // namespace muir::server
