#include "server/handlers/steps/tenant_appends.h"

#include "server/request/tenant_capacity.h"
#include "server/tenancy/tenant/state_budget.h"
#include "server/tenancy/tenant/tenant.h"
#include "wire/record/batch.h"

namespace muir::server {

bool has_new_producer(const storage::Log& log, ByteView records) {
  const auto batch = wire::BatchView::parse(records);
  return batch && batch->producer_id() > kNoProducerId && log.producers().find(batch->producer_id()) == nullptr;
}

bool has_room_for_producers(const Tenant& tenant, std::size_t count) {
  const std::int64_t more = static_cast<std::int64_t>(count) * TenantUsage::kProducerBytes;
  return has_room_for_state(*tenant.usage(), state_bytes_max(tenant.settings().limits), more, StateUse::creation);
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
  if (!tenant.settings().limits.stored_bytes) return;
  tenant.usage()->log_bytes += static_cast<std::int64_t>(appended.size_bytes + appended.roll_bytes);
  tenant.usage()->note_change();
}

}  // namespace muir::server
