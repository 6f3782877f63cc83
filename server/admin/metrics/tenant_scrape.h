#pragma once

#include <chrono>

#include "server/admin/metrics/metric_sources.h"
#include "server/admin/metrics/tenant_view.h"
#include "server/runtime/metrics/exposition.h"

namespace muir::server {

// Writes the metrics that one user of a tenant may see, with the names that its clients use.  Reads nothing of other
// tenants.  Charges the CPU time to the tenant, and returns it.  Blocks.  On any thread but those of the shards.
std::chrono::nanoseconds scrape_for_tenant(const MetricSources& sources, const TenantView& view, Exposition& out);

}  // namespace muir::server
