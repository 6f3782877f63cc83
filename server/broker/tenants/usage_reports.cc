#include "server/broker/tenants/usage_reports.h"

#include <algorithm>
#include <utility>

#include "server/broker/tenants/rate_shares.h"
#include "server/broker/tenants/upload_admission.h"

namespace muir::server {
namespace {

UsageFigures continued(const UsageFigures& start, const TenantUsage& counters) {
  return {.requests = start.requests + counters.requests,
          .produced_bytes = start.produced_bytes + counters.produced_bytes,
          .fetched_bytes = start.fetched_bytes + counters.fetched_bytes,
          .cpu_microseconds = start.cpu_microseconds + counters.cpu_microseconds,
          .written_bytes = start.written_bytes + counters.written_bytes,
          .read_bytes = start.read_bytes + counters.read_bytes,
          .logins = start.logins + counters.logins,
          .mutations = start.mutations + counters.mutations,
          .state_bytes = counters.state_bytes,
          .stored_bytes = counters.log_bytes + counters.internal_bytes,
          .remote_bytes = counters.remote_bytes,
          .connections = counters.connections};
}

}  // namespace

UsageFigures UsageReports::figures_of(const Tenant& tenant, const UsageFigures& last, double seconds) {
  Start& start = starts_[tenant.name()];
  if (start.counters != tenant.usage()) start = {tenant.usage(), last};
  TenantUsage& counters = *start.counters;
  counters.is_changed = false;
  UsageFigures figures = continued(start.figures, counters);
  const auto rate = [seconds](std::int64_t now, std::int64_t& before) {
    return static_cast<double>(now - std::exchange(before, now)) / seconds;
  };
  const TenantLimits& limits = tenant.settings().limits;
  const double produced =
      std::max(rate(counters.produced_bytes, start.produced_bytes), rate(counters.written_bytes, start.written_bytes));
  figures.produce_demand = demand_after(produced, limits.cluster_produce);
  const double fetched = rate(counters.fetched_bytes, start.fetched_bytes);
  figures.fetch_demand = demand_after(fetched, limits.cluster_fetch);
  if (limits.cluster_produce.limit) figures.produce_rate = static_cast<std::int64_t>(produced);
  if (limits.cluster_fetch.limit) figures.fetch_rate = static_cast<std::int64_t>(fetched);
  figures.uploads_held = are_small_uploads_held(tenant, reported_at_) ? 1 : 0;
  const KeyStatus key = keys_.of(tenant.name());
  figures.key_problem = static_cast<std::int64_t>(key.problem);
  figures.key_rotation = key.rotation_text();
  return figures;
}

TenantRecords UsageReports::report(const TenantTable& table, TenantNames active, const TenantFindings& findings,
                                   Instant now) {
  constexpr double kSecondsMin = 0.001;
  const double seconds =
      std::max(kSecondsMin, std::chrono::duration<double>(now - std::exchange(reported_at_, now)).count());
  active.merge(std::exchange(unsettled_, {}));
  for (const auto& [name, found] : findings) active.insert(name);
  TenantRecords records;
  for (const std::string& name : active) {
    const TenantTable::Entry* const entry = table.find(name);
    if (entry == nullptr) starts_.erase(name);
    if (entry == nullptr || !entry->tenant) continue;
    const UsageFigures last = entry->usage_of(self_.value);
    UsageFigures figures = figures_of(*entry->tenant, last, seconds);
    if (findings.contains(name)) figures += findings.at(name);
    figures.cluster_id = last.cluster_id;  // It is no reason for a record.
    if (figures != last || findings.contains(name) || figures.uploads_held > 0) unsettled_.insert(name);
    if (figures == last) continue;
    figures.cluster_id = entry->cluster_id;
    records.push_back(usage_record(name, self_.value, figures));
  }
  return records;
}

}  // namespace muir::server
