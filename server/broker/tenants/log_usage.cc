#include "server/broker/tenants/log_usage.h"

#include <algorithm>

#include "server/broker/tenants/idle_producers.h"
#include "server/broker/tenants/upload_admission.h"
#include "server/runtime/log.h"
#include "server/runtime/log_rate_limiter.h"
#include "server/runtime/yield_to_loop.h"
#include "server/tenancy/tenant/state_budget.h"
#include "server/tenancy/tenant/tenant_cache.h"

namespace muir::server {
namespace {

// Returns the smallest segment that is rolled early, if the log has a limit and is worth a trim.  A log with deleted
// files has chores, so it moves every second and comes here each time.
std::optional<std::uint64_t> prepare_trim(const TenantSet& tenants, Partition& partition) {
  constexpr std::uint64_t kSegmentsPerLimit = 4096, kSegmentBytesMin = 256 << 10;
  const auto owner = tenants.owner_of(partition.id().topic.name);
  if (!owner || !owner->settings().limits.stored_bytes) return std::nullopt;
  const std::int64_t limit = *owner->settings().limits.stored_bytes;
  storage::Log& log = partition.log();
  log.flusher().remove_deleted_files_soon();
  const std::uint64_t small_bytes =
      std::clamp(static_cast<std::uint64_t>(limit) / kSegmentsPerLimit, kSegmentBytesMin, kLargeUploadBytesMin);
  const bool has_room = owner->usage()->stored_bytes() < limit / 4 * 3;
  if (has_room && log.size_bytes() < small_bytes) return ShardLogSizes::kOnlyLocateStart;
  return log.config().uploads_segments ? kLargeUploadBytesMin : small_bytes;
}

// All brokers together leave out at most max.stored.bytes of surplus, so that the use of the disks is bounded.
void store_sizes(const ShardLogSizes::Sizes& sizes, const Tenant& tenant, std::size_t brokers) {
  TenantUsage& usage = *tenant.usage();
  const std::int64_t surplus_max =
      tenant.settings().limits.stored_bytes.value_or(0) / static_cast<std::int64_t>(brokers);
  const bool waits_for_store = !usage.are_uploads_held;
  const auto set = [&usage](std::atomic<std::int64_t>& figure, std::int64_t value) {
    const std::int64_t more = value - figure.exchange(value);
    if (more != 0) usage.note_change();
    return more;
  };
  usage.state_bytes += set(usage.producer_bytes, sizes.producers * TenantUsage::kProducerBytes) +
                       set(usage.remote_segment_bytes, sizes.remote_segments * TenantUsage::kRemoteSegmentBytes);
  set(usage.log_bytes,
      sizes.disk_bytes - std::min(sizes.surplus_bytes, surplus_max) - (waits_for_store ? sizes.waiting_bytes : 0));
  set(usage.remote_bytes, sizes.remote_bytes + (waits_for_store ? sizes.unsent_bytes : 0));
  usage.unmeasured_bytes = 0;
}

}  // namespace

Task<void> LogUsage::add_sizes(ShardLogSizes& logs, const TenantSet& tenants, ByTenant& measured) {
  const ShardLogSizes::Visit prepare = [&tenants](Partition& partition) { return prepare_trim(tenants, partition); };
  co_await logs.update(prepare);
  TurnBudget budget;
  for (const auto& [prefix, sum] : logs.sums()) {
    if (budget.is_spent(1)) co_await budget.next();
    const auto owner = tenants.owner_of(prefix);
    if (!owner) continue;
    Measured& own = measured[owner->usage().get()];
    own.tenant = owner;
    own.sizes.add(sum.sizes);
  }
}

Task<void> LogUsage::sum_up(const TenantSet& tenants, std::size_t brokers) {
  HostedReplicas& replicas = services_.get<BrokerServices>().replicas;
  for (auto& [usage, one] : measured_) one.sizes = {};
  while (by_shard_.size() < replicas.shards().size())
    by_shard_.emplace_back(replicas.on(by_shard_.size()), services_.config.node_id,
                           services_.tenants->hand_over_time());
  for (std::size_t shard = 0; shard < replicas.shards().size(); ++shard) {
    const auto add = [&] { return add_sizes(by_shard_[shard], tenants, measured_); };
    co_await call(*replicas.shards()[shard], add);
  }
  for (const auto& [usage, one] : measured_) store_sizes(one.sizes, *one.tenant, brokers);
  std::erase_if(measured_, [](const auto& one) { return one.second.sizes == ShardLogSizes::Sizes(); });
}

Task<void> LogUsage::visit_producers(const Tenant& tenant, std::function<void(Partition&)> visit) {
  const std::vector<Shard*>& shards = services_.get<BrokerServices>().replicas.shards();
  for (std::size_t shard = 0; shard < shards.size(); ++shard) {
    const auto there = [&] { return by_shard_[shard].visit_producers(tenant.prefix(), visit); };
    co_await call(*shards[shard], there);
  }
}

// Returns whether it may have removed any.  A search reads all producers of the tenant, so it is not repeated at once.
Task<bool> LogUsage::remove_idle_producers(Measured& measured) {
  const Tenant& tenant = *measured.tenant;
  const StateLevel level{tenant.usage()->state_bytes, tenant.usage()->producer_bytes,
                         state_bytes_here(tenant.settings().limits)};
  const Instant now = services_.clock.now();
  const std::chrono::seconds pause{level.is_nearly_full() ? 1 : 60};
  if (!level.is_half_full() || now - measured.searched_at < pause) co_return false;
  measured.searched_at = now;
  const std::int64_t now_ms = services_.clock.wall_ms();
  IdleProducers idle;
  bool has_verifications = false;
  const std::function<void(Partition&)> count = [&](Partition& partition) {
    const auto& producers = partition.log().producers().producers();
    has_verifications |= partition.log().appender().producer_count() > producers.size();
    for (const auto& [id, producer] : producers)
      if (!producer.current_txn_first_offset) idle.add(producer.idle_ms(now_ms));
  };
  co_await visit_producers(tenant, count);
  const auto idle_ms = idle.idle_ms_to_remove(level);
  if (!idle_ms && !has_verifications) co_return false;
  thread_local LogRateLimiter limiter;
  if (idle_ms && *idle_ms < IdleProducers::kLongIdle.count() && limiter.admits(now))
    log_warn("Removing producers of a tenant that were in use a short time ago", field("tenant", tenant.name()),
             field("idle_ms", *idle_ms), field("max.state.bytes", level.limit));
  const std::function<void(Partition&)> remove = [&idle_ms](Partition& partition) {
    storage::LogAppender& appender = partition.log().appender();
    const std::size_t before = appender.producer_count();
    appender.forget_idle_producers(idle_ms.value_or(INT64_MAX), IdleProducers::kLongIdle.count());
    if (appender.producer_count() != before) partition.log_moved();
  };
  co_await visit_producers(tenant, remove);
  co_return true;
}

Task<void> LogUsage::measure(std::shared_ptr<const TenantSet> tenants, std::vector<TenantSet::TenantPtr> active,
                             std::size_t brokers) {
  if (tenants->all().empty() && measured_.empty()) co_return;
  for (const auto& tenant : active) measured_[tenant->usage().get()].tenant = tenant;
  co_await sum_up(*tenants, brokers);
  bool has_removed = false;
  for (auto& [usage, one] : measured_) {
    if (one.sizes.producers == 0) continue;
    const bool has_removed_own = co_await remove_idle_producers(one);
    has_removed |= has_removed_own;
  }
  if (has_removed) co_await sum_up(*tenants, brokers);
  services_.get<BrokerServices>().logs.remove_deleted_soon([&tenants](std::string_view topic) {
    const auto owner = tenants->owner_of(topic);
    return owner && owner->settings().limits.stored_bytes;
  });
}

}  // namespace muir::server
