#pragma once

#include <optional>
#include <string_view>

#include "server/broker/tenants/tenant_table.h"

namespace muir::server {

// Returns whether a record of __muir_tenants, which `table` has not applied yet, replaces or removes a private key, a
// SCRAM credential or the secret of a tenant.
bool supersedes_secret(const TenantTable& table, std::string_view key, std::optional<std::string_view> value);

}  // namespace muir::server
