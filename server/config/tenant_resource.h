#pragma once

#include <cstdint>
#include <string_view>

// `muir tenant` manages tenants by DescribeConfigs and IncrementalAlterConfigs, with a resource type that Kafka does
// not have.  The name of the resource is that of the tenant; the empty name describes the state of each tenant.
namespace muir::server {

inline constexpr std::int8_t kTenantResourceType = 84;

// Two keys of a request are no settings.  With this one the tenant is created, and without it it has to exist.
inline constexpr std::string_view kCreateTenantKey = "@create";
// The value of a key with this beginning is the frame of a UserScramCredentialRecord in base64.
inline constexpr std::string_view kTenantCredentialKey = "@credential.";

}  // namespace muir::server
