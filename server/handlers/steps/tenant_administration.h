#pragma once

#include "server/config/tenant_resource.h"
#include "server/request/request_context.h"
#include "server/request/services.h"
#include "wire/base/task.h"

namespace muir::wire {
struct DescribeConfigsRequest;
struct DescribeConfigsResponse;
struct IncrementalAlterConfigsRequest;
struct IncrementalAlterConfigsResponse;
}  // namespace muir::wire

namespace muir::server {

// Returns whether this is an operator's request about one tenant.  A broker without tenants responds to it as Kafka
// does to an unknown type of resource.
template <class Request>
bool is_about_a_tenant(RequestContext& ctx, const Request& request) {
  const bool is_operator = ctx.session().tenancy == nullptr && !ctx.session().is_controller_listener;
  return is_operator && ctx.services().tenants != nullptr && request.resources.size() == 1 &&
         request.resources.front().resource_type == kTenantResourceType;
}

// Both serve a request for which is_about_a_tenant() holds, and the first also a tenant's request about itself.
// Describing needs DESCRIBE_CONFIGS on the cluster.  Changing needs ALTER, as changing ACLs does.
Task<wire::DescribeConfigsResponse> describe_tenant(RequestContext& ctx, const wire::DescribeConfigsRequest& request);
Task<wire::IncrementalAlterConfigsResponse> alter_tenant(RequestContext& ctx,
                                                         const wire::IncrementalAlterConfigsRequest& request);

}  // namespace muir::server
