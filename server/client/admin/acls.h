#pragma once

#include <string>
#include <vector>

#include "auth/acl/operation.h"
#include "server/client/connection/cluster_connection.h"

namespace muir::server::operations {

// An ACL, or a filter for ACLs.  Kafka's names may be in any case, and words may be joined: "DescribeConfigs",
// "transactional-id".  In a filter, an empty field matches everything.
struct AclFields {
  std::string resource_type;  // TOPIC, GROUP, CLUSTER, TRANSACTIONAL_ID, DELEGATION_TOKEN or USER.
  std::string resource_name;  // "*" is every resource.  The cluster needs no name.
  std::string pattern_type;   // LITERAL, the default of an ACL, or PREFIXED.  In a filter also MATCH (KIP-290).
  std::string principal;      // User:alice
  std::string host;           // The default of an ACL is "*", every host.
  std::string operation;      // READ, WRITE, ALL, ...
  std::string permission;     // ALLOW, the default of an ACL, or DENY.
};

// Each of these returns the ACLs that it found, added or removed, with names in upper case:
// {"acls": [{"resource_type", "resource_name", "pattern_type", "principal", "host", "operation", "permission"}]}
// They fail with SECURITY_DISABLED if the cluster has no authorizer.

JsonResult list_acls(ClusterConnection& cluster, const AclFields& filter);

// If the cluster refuses one ACL, it may still have added the others.
JsonResult add_acls(ClusterConnection& cluster, const std::vector<AclFields>& acls, std::string_view accepted = "");

// Refuses a filter without any field, which would remove all ACLs.
JsonResult remove_acls(ClusterConnection& cluster, const AclFields& filter);

// Adds `acls`, and then removes all others.  It removes none if the cluster refuses one.
JsonResult replace_acls(ClusterConnection& cluster, const std::vector<AclFields>& acls);

// Returns the names and prefixes that the ACLs of this type have.
OperationResult<std::vector<std::string>> read_names_with_acls(ClusterConnection& cluster, auth::ResourceType type);

}  // namespace muir::server::operations
