#include "server/tenancy/tenant/tenant.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "auth/sasl/digest.h"
#include "wire/base/uuid.h"

namespace muir::server {
namespace {

OwnedBytes key_of_tenant(std::string_view name, std::string_view secret, std::string_view purpose) {
  const std::string text = fmt::format("{}/{}", name, purpose);
  return auth::hmac(auth::Digest::sha_256, as_bytes(secret), as_bytes(text));
}

auth::Authorizer authorizer_of(const TenantSettings& settings) {
  if (!settings.enforces_acls()) return {};
  return auth::Authorizer({settings.super_users, settings.allow_everyone_if_no_acl_found});
}

}  // namespace

std::string tenant_cluster_id(std::string_view name, std::string_view secret) {
  const OwnedBytes key = key_of_tenant(name, secret, "cluster id");
  Uuid id;
  std::copy_n(key.begin(), id.bytes.size(), id.bytes.begin());
  id.bytes.front() &= std::byte{0x7f};  // Kafka's tools cannot take an id whose text begins with a dash.
  return id.to_string();
}

Tenant::Tenant(Parts parts)
    : parts_(std::move(parts)),
      prefix_(tenant_prefix(name(), settings().is_encrypted)),
      cluster_id_(tenant_cluster_id(name(), settings().secret)),
      authorizer_(authorizer_of(settings())) {}

bool Tenant::admits(const auth::Principal& principal) const {
  return std::ranges::find(settings().principals, principal) != settings().principals.end();
}

std::string_view Tenant::refusal_of_records() const {
  if (!is_active()) return kTenantSuspended;
  const std::optional<std::int64_t>& limit = settings().limits.stored_bytes;
  const bool has_filled_up = limit && usage()->stored_bytes() >= *limit;
  if (!is_storage_full() && !has_filled_up) return {};
  return "This cluster has reached its limit of stored bytes (max.stored.bytes or max.remote.bytes). Delete records or "
         "topics, lower their retention, or ask for a higher limit.";
}

OwnedBytes Tenant::derive_key(std::string_view purpose) const {
  return key_of_tenant(name(), settings().secret, purpose);
}

}  // namespace muir::server
