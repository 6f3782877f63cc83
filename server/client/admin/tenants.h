#pragma once

#include <string_view>

#include "server/client/admin/tenant_client.h"
#include "server/client/connection/cluster_connection.h"
#include "server/client/connection/cluster_layout.h"
#include "server/config/files/config_error.h"

namespace muir::server::operations {

// Returns the description of a tenant as JSON:
// {"name", "state", "status", "problem", "delete_at_ms", "stopped_brokers": [ID], "hosts": [NAME],
//  "settings": {KEY: TEXT}, "usage": {KEY: NUMBER}, "limits": [{"key", "limit", "used", "status"}]}
// "settings" also has the keys for which is_reported_by_broker() holds.
boost::json::object tenant_json(std::string_view name, const ConfigMap& description);

// Returns the same after a change.  If the description cannot be read, it has only "name" and "warnings".
boost::json::object changed_tenant_json(TenantClient& client, const std::string& name);

// {"name", "state": "deleted", "is_complete", "stopped_brokers": [ID], "usage"}, from the last description.
boost::json::object deletion_json(std::string_view name, const ConfigMap& last, bool is_complete);

// Returns the usage of one tenant or all in a period.  A time is a date in UTC, or one that parse_time() accepts.
// {"from": MS, "to": MS, "is_final", "tenants": [{"name", "cluster_id", "is_deleted", "usage": {KEY: NUMBER}}],
// "warnings"}
struct UsageSelection {
  std::optional<std::string> from;  // Default: the beginning of the history.
  std::optional<std::string> to;    // Default: now.
  std::optional<std::string> tenant;
  bool is_own = false;  // The client is a user of a tenant.
};
ClientResult<boost::json::object> usage_in_period(TenantClient& client, const UsageSelection& selection);

// Returns whether a key of a tenant's description is computed, and so cannot be set.
bool is_reported_by_broker(std::string_view key);

// Returns the tenants that kTenantsWithProblems or kUnlimitedTenants selects, by one request.  Sends none if `layout`,
// which has all topics, shows that the cluster has no tenants.
OperationResult<ConfigMap> find_tenants(ClusterConnection& cluster, const ClusterLayout& layout,
                                        std::string_view selection);

}  // namespace muir::server::operations
