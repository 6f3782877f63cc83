#pragma once

#include "auth/acl/operation.h"
#include "wire/schema/api_key.h"

namespace muir::server {

// The operations that one API needs on the cluster, and on the transactional ids and groups that its request names.
// UNKNOWN means that it needs none.  Brokers, controllers, tenants and the proxy all check by these rows.  Permissions
// on topics and settings, and those that only filter a response, are not here.
struct ApiPermissions {
  wire::ApiKey api{};
  auth::Operation cluster{};
  auth::Operation transactional_id{};
  auth::Operation group{};
  // On the cluster.  It replaces the others in the form of a client API that nodes send, such as a follower's Fetch.
  auth::Operation as_node{};
};

// Returns the row of an API.  All operations are UNKNOWN if the table has none for it.
ApiPermissions permissions_of(wire::ApiKey api);

}  // namespace muir::server
