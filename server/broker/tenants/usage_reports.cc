#include "server/broker/tenants/usage_reports.h"

#include <string_view>

#include "server/runtime/yield_to_loop.h"

namespace muir::server {
namespace {

Task<void> add_sizes(const ShardReplicas& replicas, const TenantSet& tenants, StoredBytes& sizes) {
  TurnBudget budget;
  const auto partitions = replicas.all();
  for (const auto& partition : partitions) {
    if (budget.is_spent(1)) co_await budget.next();
    const std::string_view topic = partition->id().topic.name;
    if (const auto owner = tenants.owner_of(topic))
      sizes[owner->name()] += static_cast<std::int64_t>(partition->log().size_bytes());
  }
}

UsageFigures continued(UsageFigures start, const TenantUsage& counters) {
  start.requests += counters.requests;
  start.produced_bytes += counters.produced_bytes;
  start.fetched_bytes += counters.fetched_bytes;
  start.cpu_microseconds += counters.cpu_microseconds;
  start.connections = counters.connections;
  return start;
}

// A broker that has left the cluster cannot report that it stores nothing any more.
void clear_unregistered(const std::string& name, const TenantTable::Entry& entry, const MetadataImage& cluster,
                        TenantRecords& records) {
  for (auto [node_id, figures] : entry.usage) {
    if (cluster.cluster.broker(NodeId{node_id}) != nullptr || figures.stored_bytes + figures.connections == 0) continue;
    figures.stored_bytes = figures.connections = 0;
    records.push_back(usage_record(name, node_id, figures));
  }
}

}  // namespace

Task<StoredBytes> measure_stored_bytes(HostedReplicas& replicas, std::shared_ptr<const TenantSet> tenants) {
  StoredBytes sizes;
  for (std::size_t shard = 0; shard < replicas.shards().size() && !tenants->all().empty(); ++shard) {
    const auto add = [&] { return add_sizes(replicas.on(shard), *tenants, sizes); };
    co_await call(*replicas.shards()[shard], add);
  }
  co_return sizes;
}

TenantRecords UsageReports::report(const TenantTable& table, const MetadataImage& cluster, const StoredBytes& stored,
                                   const SweepMarks& swept) {
  std::erase_if(starts_, [&table](const auto& start) { return table.find(start.first) == nullptr; });
  TenantRecords records;
  for (const auto& [name, entry] : table.entries()) {
    if (!entry.tenant) continue;
    const auto own = entry.usage.find(self_.value);
    const UsageFigures last = own == entry.usage.end() ? UsageFigures() : own->second;
    Start& start = starts_[name];
    if (start.counters != entry.tenant->usage()) start = {entry.tenant->usage(), last};
    UsageFigures figures = continued(start.figures, *start.counters);
    figures.stored_bytes = stored.contains(name) ? stored.at(name) : 0;
    figures.swept = swept.contains(name) ? swept.at(name) : 0;
    if (figures != last) records.push_back(usage_record(name, self_.value, figures));
    clear_unregistered(name, entry, cluster, records);
  }
  return records;
}

}  // namespace muir::server
