#include "server/proxy/proxy_tenants.h"

#include <utility>

#include <fmt/format.h>

namespace muir::server {
namespace {

std::shared_ptr<TenantUsage> usage_of(const std::string& name, const TenantSet* before) {
  if (before != nullptr) {
    if (const auto found = before->find(name)) return found->usage();
  }
  return std::make_shared<TenantUsage>();
}

}  // namespace

ConfigResult<std::shared_ptr<const TenantSet>> make_tenants(const ProxySettings& settings, const TenantSet* before) {
  const auto nodes = std::make_shared<const NodeNumbers>(settings.node_ids.numbers());
  TenantSet::Tenants tenants;
  for (const auto& [tenant, access] : settings.tenants) {
    Tenant::Parts parts{.settings = tenant, .access = access, .nodes = nodes, .usage = usage_of(tenant.name, before)};
    tenants[tenant.name] = std::make_shared<const Tenant>(std::move(parts));
  }
  auto set = std::make_shared<const TenantSet>(tenants);
  for (const auto& [name, tenant] : set->all()) {
    const auto checked = set->check_addresses(tenant->settings());
    if (!checked) return invalid_config(fmt::format("Tenant {}: {}", name, checked.error().message));
  }
  return set;
}

}  // namespace muir::server
