#pragma once

#include <memory>

#include "server/proxy/proxy_settings.h"
#include "server/tenancy/tenant/tenant_set.h"

namespace muir::server {

// Returns the tenants of a proxy's file.  Only the differences to `before`, which may be null, are indexed and
// checked.  Fails if two tenants have the same listener or host name.
ConfigResult<std::shared_ptr<const TenantSet>> make_tenants(const ProxySettings& settings, const TenantSet* before);

}  // namespace muir::server
