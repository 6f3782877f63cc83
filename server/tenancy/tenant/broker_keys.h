#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace muir::server {

struct TenantSettings;

// Returns whether a tenant may see this key of a broker.  These are the defaults and limits that clients and tools ask
// for; none has an address, a path, a name or a secret.
bool is_shown_to_tenants(std::string_view broker_key);

// Returns the value that a tenant has in place of the broker's, if any.
std::optional<std::string> tenants_value_of(const TenantSettings& settings, std::string_view broker_key);

}  // namespace muir::server
