#include "server/proxy/proxy_tenants.h"

#include <fmt/format.h>

#include "server/tenancy/tenant/shared_trust.h"

namespace muir::server {

ConfigResult<std::shared_ptr<const TenantSet>> make_tenants(const ProxySettings& settings, const TenantSet* before) {
  TenantSet::Tenants changed;
  for (const auto& [name, entry] : settings.tenants)
    if (before == nullptr || before->find(name) != entry.tenant) changed[name] = entry.tenant;
  if (before != nullptr) {
    for (const auto& [name, tenant] : before->all())
      if (!settings.tenants.contains(name)) changed[name] = nullptr;
  }
  auto set = std::make_shared<const TenantSet>(before != nullptr ? before->with(changed) : TenantSet(changed));
  for (const auto& [name, tenant] : changed) {
    if (tenant == nullptr) continue;
    auto checked = set->check_addresses(tenant->settings());
    // A start cannot tell which pairs are new, so it only rejects their clients.
    if (const auto former = before != nullptr ? before->find(name) : nullptr; checked && before != nullptr)
      checked = check_trust_is_own(*set, former ? &former->settings() : nullptr, tenant->settings(), *settings.config);
    if (!checked) return invalid_config(fmt::format("Tenant {}: {}", name, checked.error().message));
  }
  return set;
}

}  // namespace muir::server
