#pragma once

#include <memory>

#include "server/proxy/proxy_settings.h"
#include "server/tenancy/tenant/tenant_set.h"

namespace muir::server {

// Returns the tenants of a proxy's file.  Those that are in `before`, which may be null, keep their usage.  Fails if
// two tenants have the same listener or host name.
ConfigResult<std::shared_ptr<const TenantSet>> make_tenants(const ProxySettings& settings, const TenantSet* before);

}  // namespace muir::server
