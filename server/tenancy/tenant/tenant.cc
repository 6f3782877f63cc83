#include "server/tenancy/tenant/tenant.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "auth/sasl/digest.h"
#include "wire/base/uuid.h"

namespace muir::server {
namespace {

std::string cluster_id_from(const OwnedBytes& key) {
  Uuid id;
  std::copy_n(key.begin(), id.bytes.size(), id.bytes.begin());
  id.bytes.front() &= std::byte{0x7f};  // Kafka's tools cannot take an id whose text begins with a dash.
  return id.to_string();
}

auth::Authorizer authorizer_of(const TenantSettings& settings) {
  if (settings.super_users.empty()) return {};
  return auth::Authorizer({settings.super_users, settings.allow_everyone_if_no_acl_found});
}

}  // namespace

Tenant::Tenant(Parts parts)
    : parts_(std::move(parts)),
      prefix_(tenant_prefix(name(), settings().is_encrypted)),
      cluster_id_(cluster_id_from(derive_key("cluster id"))),
      authorizer_(authorizer_of(settings())) {}

bool Tenant::admits(const auth::Principal& principal) const {
  return std::ranges::find(settings().principals, principal) != settings().principals.end();
}

std::string_view Tenant::refusal_of_records() const {
  if (!is_active()) return kTenantSuspended;
  const std::optional<std::int64_t>& limit = settings().limits.stored_bytes;
  const TenantUsage& used = *usage();
  const bool has_filled_up = limit && used.log_bytes + used.internal_bytes + used.stored_on_others >= *limit;
  if (!is_storage_full() && !has_filled_up) return {};
  return "This cluster has reached its limit of stored bytes. Delete records or topics, or ask for a higher limit.";
}

OwnedBytes Tenant::derive_key(std::string_view purpose) const {
  const std::string text = fmt::format("{}/{}", name(), purpose);
  return auth::hmac(auth::Digest::sha_256, as_bytes(settings().secret), as_bytes(text));
}

}  // namespace muir::server
