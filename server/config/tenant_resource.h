#pragma once

#include <array>
#include <cstdint>
#include <string_view>

// `muir tenant` manages tenants by DescribeConfigs and IncrementalAlterConfigs, with a resource type that Kafka does
// not have.  The name of the resource is that of the tenant; the empty name describes the state of each tenant.
namespace muir::server {

inline constexpr std::int8_t kTenantResourceType = 84;

// These names describe the problem of each tenant that has one, and the tenants without any rule or limit.
inline constexpr std::string_view kTenantsWithProblems = "@problems";
inline constexpr std::string_view kUnlimitedTenants = "@unlimited";
// This one describes the number of ACLs of each tenant that has neither `super.users` nor `acls.enable`.
inline constexpr std::string_view kOpenTenants = "@open";

// This name, followed by `FROM/TO/TENANT`, describes the usage in a period.  The times are milliseconds since 1970, and
// an empty TENANT selects all.  The keys of the result are `from`, `to`, `is_final` and `TENANT/CLUSTER_ID`.
inline constexpr std::string_view kUsageInPeriod = "@usage/";

// A user of a tenant may describe these two names: its tenant's state, limits and usage, and with `FROM/TO` after the
// second one its usage in a period.
inline constexpr std::string_view kOwnTenant = "@self", kOwnUsageInPeriod = "@self/";

// The description of a tenant has the first key while its records are rejected for a limit, and the second one if the
// broker may lack its last changes and usage.
inline constexpr std::string_view kTenantIsFullKey = "broker.is.full", kTenantIsOutdatedKey = "broker.is.outdated";

// Keys that begin with @ are no settings.  A broker that does not know one of them rejects the whole request.
// The first one creates the tenant.  The second creates it or replaces its settings.  Otherwise it has to exist.
inline constexpr std::string_view kCreateTenantKey = "@create";
inline constexpr std::string_view kReplaceTenantKey = "@replace";
inline constexpr std::string_view kRecommendedSettingsKey = "@recommended";
// The value of a key with this beginning is the frame of a UserScramCredentialRecord in base64.
inline constexpr std::string_view kTenantCredentialKey = "@credential.";

// With this as its only key, the resource carries a request about the tenant's users or ACLs in a tagged field: the API
// key, the version and the body.  The same field of the result has the body of the response.
inline constexpr std::string_view kTenantRequestKey = "@request";
inline constexpr std::uint32_t kTenantRequestTag = 10'084;

// With these keys, in this order, a broker delegates the rest of its connection to a user of the tenant.
inline constexpr std::array<std::string_view, 4> kDelegationKeys = {"@user", "@host", "@listener", "@cluster.id"};
// This tagged field of the resource has the password_id() that the user has proved.
inline constexpr std::uint32_t kDelegatedPasswordTag = 10'085;

}  // namespace muir::server
