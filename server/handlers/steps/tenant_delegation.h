#pragma once

#include <string_view>

#include "server/errors/api_error.h"
#include "server/request/request_context.h"

namespace muir::server {

// A user of a tenant that the admin listener of a broker has authenticated.
struct TenantDelegation {
  std::string_view tenant;
  std::string_view user;
  std::string_view host;         // The address of the HTTP client.
  std::string_view listener;     // The listener for tenants whose addresses the user sees.
  std::string_view cluster_id;   // Differs from that of an earlier or later tenant of the same name.
  std::string_view password_id;  // Empty if the broker of the console is of an earlier release.
};

// Serves all further requests of the connection as if that user had logged in from that host.  This cannot be undone.
// It needs the inter-broker listener, and CLUSTER_ACTION, which also allows writing the credentials of tenants.
ApiError delegate_connection(RequestContext& ctx, const TenantDelegation& to);

}  // namespace muir::server
