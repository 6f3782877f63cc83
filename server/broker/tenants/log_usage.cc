#include "server/broker/tenants/log_usage.h"

#include "server/runtime/yield_to_loop.h"

namespace muir::server {
namespace {

Task<void> add_sizes(const ShardReplicas& replicas, const TenantSet& tenants, LogUsage::SizesByTenant& sizes) {
  constexpr std::size_t kSegmentsPerMicrosecond = 16;
  TurnBudget budget;
  const auto partitions = replicas.all();
  for (const auto& partition : partitions) {
    if (budget.is_spent(1 + partition->log().segment_count() / kSegmentsPerMicrosecond)) co_await budget.next();
    const auto owner = tenants.owner_of(partition->id().topic.name);
    if (!owner) continue;
    storage::Log& log = partition->log();
    LogUsage::Sizes& own = sizes[owner->usage()];
    own.disk_bytes += static_cast<std::int64_t>(log.disk_bytes());
    own.producer_bytes += static_cast<std::int64_t>(log.appender().producer_count()) * TenantUsage::kProducerBytes;
    if (owner->settings().limits.stored_bytes) log.flusher().remove_deleted_files_soon();
  }
}

void store_sizes(LogUsage::Sizes sizes, TenantUsage& usage) {
  const std::int64_t more_state = sizes.producer_bytes - usage.producer_bytes.exchange(sizes.producer_bytes);
  usage.state_bytes += more_state;
  if (usage.log_bytes.exchange(sizes.disk_bytes) != sizes.disk_bytes || more_state != 0) usage.note_change();
}

}  // namespace

Task<void> LogUsage::measure(BrokerServices& broker, std::shared_ptr<const TenantSet> tenants,
                             std::vector<std::shared_ptr<TenantUsage>> active) {
  for (auto& [usage, sizes] : measured_) sizes = {};
  for (const auto& usage : active) measured_.try_emplace(usage);
  HostedReplicas& replicas = broker.replicas;
  for (std::size_t shard = 0; shard < replicas.shards().size() && !tenants->all().empty(); ++shard) {
    const auto add = [&] { return add_sizes(replicas.on(shard), *tenants, measured_); };
    co_await call(*replicas.shards()[shard], add);
  }
  for (const auto& [usage, sizes] : measured_) store_sizes(sizes, *usage);
  std::erase_if(measured_, [](const auto& one) { return one.second.disk_bytes + one.second.producer_bytes == 0; });
  broker.logs.remove_deleted_soon([&tenants](std::string_view topic) {
    const auto owner = tenants->owner_of(topic);
    return owner && owner->settings().limits.stored_bytes;
  });
}

}  // namespace muir::server
