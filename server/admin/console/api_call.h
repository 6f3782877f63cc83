#pragma once

#include <chrono>
#include <span>
#include <string>
#include <string_view>

#include "server/admin/console/api_arguments.h"
#include "server/admin/console/console.h"
#include "server/client/connection/client_error.h"
#include "server/client/connection/cluster_connection.h"

namespace muir::server::console {

// Limits the retries of a request, which occupies a thread of the admin listener.
inline constexpr std::chrono::seconds kRetryMax{15};

// One request to /api/v1, with its connections to the cluster.  Used on one thread.
struct ApiCall {
  const ConsoleSettings& settings;
  const Dialer& dialer;
  operations::ClusterConnection& cluster;  // Below tenants/NAME, it reaches the users and ACLs of that tenant.
  const std::string& name;                 // The last segment of the path that the route has as "*".
  ApiArguments& arguments;
  int status = 200;  // Of a success.
};

// Marks a route that changes nothing although its method is not GET.
inline constexpr bool kOnlyReads = true;

struct ApiRoute {
  std::string_view method;
  std::string_view path;  // Below /api/v1, for example "topics/*/configs".
  operations::JsonResult (*handle)(ApiCall& call);
  bool only_reads = method == "GET";  // All other routes need a writable console, and are closed to viewers.
};

std::span<const ApiRoute> cluster_routes();  // Brokers, topics, configurations and groups.
std::span<const ApiRoute> message_routes();
std::span<const ApiRoute> access_routes();  // Users, ACLs and quotas.
std::span<const ApiRoute> tenant_routes();
std::span<const ApiRoute> link_routes();
std::span<const ApiRoute> schema_routes();

// Returns the registry of the console's settings, or else that of its cluster.
std::shared_ptr<SchemaRegistry> registry_of(const ApiCall& call);

using operations::operation_error;

// Handles a request without arguments by an operation on the cluster, or on the name in the path.
template <auto Operation>
operations::JsonResult without_arguments(ApiCall& call) {
  if (auto valid = call.arguments.finish(); !valid) return valid.error();
  if constexpr (requires { Operation(call.cluster); })
    return Operation(call.cluster);
  else
    return Operation(call.cluster, call.name);
}

}  // namespace muir::server::console
