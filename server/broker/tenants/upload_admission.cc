#include "server/broker/tenants/upload_admission.h"

#include "server/broker/services/broker_services.h"
#include "server/broker/tiering/tiering.h"
#include "server/replica/encryption/shared_keys.h"
#include "server/tenancy/tenant/state_budget.h"
#include "server/tenancy/tenant/tenant_cache.h"

namespace muir::server {
namespace {

constexpr std::uint64_t kLargeUploadBytesMin = 8 << 20;
constexpr std::int64_t kSmallUploadsPerHour = 1000;
constexpr double kSecondsPerHour = 3600;

bool admit_small_upload(const Tenant& tenant, Instant now) {
  const TenantLimits& limits = tenant.settings().limits;
  TenantUsage& usage = *tenant.usage();
  if (usage.producer_bytes >= state_bytes_max(limits) / 2) return false;
  const auto per_hour = static_cast<double>(limits.small_uploads_per_hour.value_or(kSmallUploadsPerHour));
  if (usage.recent_small_uploads.add(1, per_hour / kSecondsPerHour, now) <= per_hour) return true;
  usage.recent_small_uploads.add(-1, 0, now);
  return false;
}

}  // namespace

SharedKeys* shared_keys_of(const Services& services) {
  const Tiering* const tiering = services.get<BrokerServices>().tiering;
  return tiering == nullptr ? nullptr : tiering->shared_keys();
}

bool admit_upload(const Services& services, const std::string& topic, std::uint64_t size_bytes) {
  const std::string encrypted_tenant(encrypted_tenant_of(topic));
  SharedKeys* const keys = shared_keys_of(services);
  if (!encrypted_tenant.empty() && keys != nullptr && !keys->are_stored(encrypted_tenant)) return false;
  const bool may_have_owner = !encrypted_tenant.empty() || topic.find("__") != std::string::npos;
  if (services.tenants == nullptr || !may_have_owner) return true;
  const TenantSet* const tenants = services.tenants->current();
  if (tenants == nullptr) return false;
  const auto owner = tenants->owner_of(topic);
  if (!owner) return true;
  if (owner->usage()->has_different_keys) return false;
  return size_bytes >= kLargeUploadBytesMin || admit_small_upload(*owner, services.clock.now());
}

}  // namespace muir::server
