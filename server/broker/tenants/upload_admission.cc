#include "server/broker/tenants/upload_admission.h"

#include "server/broker/services/broker_services.h"
#include "server/broker/tiering/tiering.h"
#include "server/replica/encryption/shared_keys.h"
#include "server/tenancy/tenant/state_budget.h"
#include "server/tenancy/tenant/tenant_cache.h"

namespace muir::server {
namespace {

constexpr std::int64_t kSmallUploadsPerHour = 1000;
constexpr double kSecondsPerHour = 3600;

// Counts `count` uploads, and returns how many more are allowed.
double small_uploads_left(const Tenant& tenant, double count, Instant now) {
  const TenantLimits& limits = tenant.settings().limits;
  const auto per_hour = static_cast<double>(limits.small_uploads_per_hour.value_or(kSmallUploadsPerHour));
  return per_hour - tenant.usage()->recent_small_uploads.add(count, per_hour / kSecondsPerHour, now);
}

bool has_too_many_remote_segments(const Tenant& tenant) {
  return tenant.usage()->remote_segment_bytes >= state_bytes_max(tenant.settings().limits) / 2;
}

bool admit_small_upload(const Tenant& tenant, Instant now) {
  if (has_too_many_remote_segments(tenant)) return false;
  if (small_uploads_left(tenant, 1, now) >= 0) return true;
  small_uploads_left(tenant, -1, now);
  return false;
}

}  // namespace

bool are_small_uploads_held(const Tenant& tenant, Instant now) {
  const auto& per_hour = tenant.settings().limits.small_uploads_per_hour;
  // The uploads are tried now and then, so a waiting tenant can have a few left.
  const double few = std::max(1.0, static_cast<double>(per_hour.value_or(kSmallUploadsPerHour)) / 20);
  return (tenant.usage()->remote_segment_bytes > 0 && has_too_many_remote_segments(tenant)) ||
         small_uploads_left(tenant, 0, now) < few;
}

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
