#include "server/handlers/steps/tenant_appends.h"

#include "server/request/services.h"
#include "server/request/tenant_capacity.h"
#include "server/tenancy/tenant/tenant.h"
#include "server/tenancy/tenant/tenant_cache.h"
#include "wire/record/batch.h"

namespace muir::server {

bool has_new_producer(const storage::Log& log, ByteView records) {
  const auto batch = wire::BatchView::parse(records);
  return batch && batch->producer_id() > kNoProducerId && log.producers().find(batch->producer_id()) == nullptr;
}

Task<bool> wait_for_room_for_producers(RequestContext& ctx, std::size_t count, Instant deadline) {
  constexpr std::chrono::seconds kWaitMax{10};  // Long enough for a producer to become idle.
  constexpr std::chrono::milliseconds kCheckInterval{100};
  const Clock& clock = ctx.services().clock;
  deadline = std::min(deadline, clock.now() + kWaitMax);
  while (!has_room_for_producers(*ctx.session().tenant, count)) {
    if (clock.now() >= deadline || ctx.session().is_closed) co_return false;
    ctx.services().tenants->ask_for_measurement();
    co_await sleep_until(clock.now() + kCheckInterval);
  }
  co_return true;
}

void count_new_producer(TenantUsage& usage) {
  usage.producer_bytes += TenantUsage::kProducerBytes;
  usage.state_bytes += TenantUsage::kProducerBytes;
  usage.note_change();
}

void count_append(RequestContext& ctx, std::size_t received_bytes, const storage::AppendInfo& appended) {
  if (appended.is_duplicate || appended.size_bytes == 0) return;
  count_written(ctx, received_bytes, appended.size_bytes);
  const Tenant& tenant = *ctx.session().tenant;
  const std::optional<std::int64_t>& limit = tenant.settings().limits.stored_bytes;
  if (!limit) return;
  const auto bytes = static_cast<std::int64_t>(appended.size_bytes + appended.roll_bytes);
  tenant.usage()->log_bytes += bytes;
  // Retention may remove as much, which only a measurement shows.
  constexpr std::int64_t kMeasurementsPerLimit = 32;
  const std::int64_t unmeasured = tenant.usage()->unmeasured_bytes += bytes;
  if (unmeasured > *limit / kMeasurementsPerLimit) ctx.services().tenants->ask_for_measurement();
  tenant.usage()->note_change();
}

}  // namespace muir::server
