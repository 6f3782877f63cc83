#include "server/broker/tenants/old_secrets.h"

#include "server/metadata/image/record_frame.h"
#include "server/tenancy/tenant/tenant_security.h"

namespace muir::server {
namespace {

bool is_key_of_secret(const TenantKey& key) {
  if (key.kind == TenantKey::kSetting) return key.id == "secret" || TenantSecurity::is_secret(key.id);
  if (key.kind != TenantKey::kAccess) return false;
  const auto head = read_record_head(as_bytes(key.id));
  return head && head->type == MetadataRecordType::REMOVE_USER_SCRAM_CREDENTIAL_RECORD;
}

}  // namespace

bool supersedes_secret(const TenantTable& table, std::string_view key_text, std::optional<std::string_view> value) {
  const auto key = TenantKey::parse(key_text);
  if (!key || !is_key_of_secret(*key)) return false;
  if (!value) return true;
  const auto entry = table.entries().find(key->tenant);
  if (entry == table.entries().end()) return false;
  return (key->kind == TenantKey::kSetting ? entry->second.settings : entry->second.access_records).contains(key->id);
}

}  // namespace muir::server
