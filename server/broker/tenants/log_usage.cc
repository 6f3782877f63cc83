#include "server/broker/tenants/log_usage.h"

#include "server/runtime/yield_to_loop.h"

namespace muir::server {
namespace {

// A log with deleted files has chores, so it moves every second and is measured each time.
Task<void> add_sizes(ShardLogSizes& logs, const TenantSet& tenants, LogUsage::SizesByTenant& sizes) {
  const ShardLogSizes::Visit remove_deleted_files = [&tenants](Partition& partition) {
    const auto owner = tenants.owner_of(partition.id().topic.name);
    if (owner && owner->settings().limits.stored_bytes) partition.log().flusher().remove_deleted_files_soon();
  };
  co_await logs.update(remove_deleted_files);
  TurnBudget budget;
  for (const auto& [prefix, sum] : logs.sums()) {
    if (budget.is_spent(1)) co_await budget.next();
    const auto owner = tenants.owner_of(prefix);
    if (!owner) continue;
    LogUsage::Sizes& own = sizes[owner->usage()];
    own.disk_bytes += sum.sizes.disk_bytes;
    own.producer_bytes += sum.sizes.producers * TenantUsage::kProducerBytes;
    own.producer_bytes += sum.sizes.remote_segments * TenantUsage::kRemoteSegmentBytes;
    own.remote_bytes += sum.sizes.remote_bytes;
  }
}

void store_sizes(LogUsage::Sizes sizes, TenantUsage& usage) {
  const std::int64_t more_state = sizes.producer_bytes - usage.producer_bytes.exchange(sizes.producer_bytes);
  usage.state_bytes += more_state;
  if (usage.log_bytes.exchange(sizes.disk_bytes) != sizes.disk_bytes || more_state != 0) usage.note_change();
  if (usage.remote_bytes.exchange(sizes.remote_bytes) != sizes.remote_bytes) usage.note_change();
}

}  // namespace

Task<void> LogUsage::measure(BrokerServices& broker, std::shared_ptr<const TenantSet> tenants,
                             std::vector<std::shared_ptr<TenantUsage>> active) {
  for (auto& [usage, sizes] : measured_) sizes = {};
  for (const auto& usage : active) measured_.try_emplace(usage);
  HostedReplicas& replicas = broker.replicas;
  while (by_shard_.size() < replicas.shards().size()) by_shard_.emplace_back(replicas.on(by_shard_.size()));
  for (std::size_t shard = 0; shard < replicas.shards().size() && !tenants->all().empty(); ++shard) {
    const auto add = [&] { return add_sizes(by_shard_[shard], *tenants, measured_); };
    co_await call(*replicas.shards()[shard], add);
  }
  for (const auto& [usage, sizes] : measured_) store_sizes(sizes, *usage);
  std::erase_if(measured_, [](const auto& one) { return one.second == Sizes(); });
  broker.logs.remove_deleted_soon([&tenants](std::string_view topic) {
    const auto owner = tenants->owner_of(topic);
    return owner && owner->settings().limits.stored_bytes;
  });
}

}  // namespace muir::server
