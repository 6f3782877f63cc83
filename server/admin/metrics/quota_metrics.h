#pragma once

#include "server/admin/metrics/metric_sources.h"
#include "server/runtime/cpu_account.h"
#include "server/runtime/metrics/exposition.h"
#include "server/tenancy/quota/quota_readings.h"
#include "server/tenancy/quota/quota_scope.h"

// The metrics of client quotas: Kafka's beans kafka.server:type=Produce, Fetch, Request and ControllerMutation.
namespace muir::server {

// Returns whether any of the wanted names is one of these metrics.
bool wants_quota_metrics(const Exposition& out);

// Blocks until all shards have read their sensors of `scope`.  Their work is charged to `payer`, which may be null.
QuotaReadings read_quotas(const MetricSources& sources, QuotaScope& scope, const CpuAccountPtr& payer);

void write_quota_metrics(Exposition& out, const QuotaReadings& readings);

}  // namespace muir::server
